package private

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/fileserver/internal/call"
)

func TestARepeatedUploadLeavesALockedFolderObjectUnchanged(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startLocked(t, dirs)
		s.put("held/", "", "k=first")
		s.put("retained/", "", "k=first")
		s.put("bare/", "", "")
		must(t, s.setHold("held/", "", "ON"))
		must(t, s.setHold("bare/", "", "ON"))
		must(t, s.setRetention("retained/", call.NullVersion, day))
		s.put("source/", "", "k="+strings.Repeat("c", 200))
		for key, want := range map[string]string{"held/": " [k=first] map[note:k=first]", "retained/": " [k=first] map[note:k=first]", "bare/": " [] map[]"} {
			s.put(key, "", "k=second")
			s.want(key, "", want)
			s.put(key, "", "")
			s.want(key, "", want)
			must(t, s.copy(key, "source/"))
			s.want(key, "", want)
			s.wantLocked(key, call.NullVersion)
		}

		must(t, s.setHold("held/", "", "OFF"))
		s.clock.Advance(day)
		for _, key := range []string{"held/", "retained/"} {
			s.put(key, "", "k=third")
			s.want(key, "", " [k=third] map[note:k=third]")
		}
	})
}
