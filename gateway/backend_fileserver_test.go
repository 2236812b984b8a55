package gateway

import (
	"fmt"
	"math"
	"testing"

	"pgregory.net/rapid"
)

func TestReportedSpaceIsReadExactly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.Uint64Max(math.MaxInt64)
		want := diskSpace{size.Draw(t, "used"), size.Draw(t, "free")}
		if got := parseSpace(fmt.Sprintf("free=%d&later=x&used=%d", want.free, want.used)); got != want {
			t.Fatalf("%+v, want %+v", got, want)
		}
	})
}

func FuzzParseSpace(f *testing.F) {
	for _, invalid := range []string{"", "used=1", "free=1", "free=-1&used=1", "free=1&used=1GB", "free=%&used=1", "free=1&used=18446744073709551615"} {
		if got := parseSpace(invalid); got != (diskSpace{}) {
			f.Errorf("%q: %+v, want unknown space", invalid, got)
		}
		f.Add(invalid)
	}
	f.Fuzz(func(t *testing.T, report string) {
		if got := parseSpace(report); got.used+got.free < got.used {
			t.Errorf("the size of %+v overflows", got)
		}
	})
}
