package private

import (
	"fmt"
	"testing"
)

func TestAListInUseIsUnpackedOnceAndTheOthersAreDropped(t *testing.T) {
	const parts, lists = 10_000, 500
	var cache partLists
	ends := make([]int64, parts)
	unpacked := map[string]int{}
	load := func(packed string) {
		list := cache.load([]byte(packed), func(packed []byte) origin {
			unpacked[string(packed)]++
			return origin{"list " + string(packed), ends}
		})
		if list.UploadID != "list "+packed {
			t.Fatalf("%s has the list %q", packed, list.UploadID)
		}
	}
	for n := range lists {
		load("in use")
		load(fmt.Sprint(n))
	}
	if cached := len(cache.recent) + len(cache.older); unpacked["in use"] != 1 || cached*parts > 2*maxCachedParts {
		t.Errorf("the list in use is unpacked %d times, and %d lists are cached", unpacked["in use"], cached)
	}
}

func TestRangesOfAnObjectShareItsListOfParts(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withXattrs))
	must(t, s.putMultipart("a", "content", "", ""))
	first, err := s.files.loadFile(inBucket("a"))
	must(t, err)
	second, err := s.files.loadFile(inBucket("a"))
	must(t, err)
	if &first.origin().Parts[0] != &second.origin().Parts[0] {
		t.Error("the list is unpacked again")
	}
}
