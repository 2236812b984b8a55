package download

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

// checkWithin fails if a header selects bytes outside the object.
func checkWithin(t rapid.TB, header string, size int64) {
	read, isPartial, err := ParseRange(header, size)
	if err == nil && (read.Start < 0 || read.Length < 0 || read.Length > size-read.Start || isPartial && read.Length == 0 || !isPartial && read.Length != size) {
		t.Fatalf("%q selects %v of %d bytes", header, read, size)
	}
	copied, err := ParseCopyRange(header, size)
	if err == nil && copied != read {
		t.Fatalf("%q copies %v of %d bytes, but reads %v", header, copied, size, read)
	}
}

func FuzzRange(f *testing.F) {
	for _, header := range []string{"", "bytes=0-0", "bytes=-", "bytes=-0", "bytes=1-", "bytes=0-99999999999999999999", "bytes=+1-2", "bytes=1-2,4-5"} {
		f.Add(header, uint32(3))
	}
	f.Fuzz(func(t *testing.T, header string, size uint32) { checkWithin(t, header, int64(size)) })
}

func TestARangeSelectsTheBytesBetweenItsBounds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		small := rapid.Int64Range(0, 12)
		size, first, last := small.Draw(t, "size"), small.Draw(t, "first"), small.Draw(t, "last")
		for header, isSelected := range map[string]func(int64) bool{
			fmt.Sprintf("bytes=%d-%d", first, last): func(n int64) bool { return first > last || first <= n && n <= last },
			fmt.Sprintf("bytes=%d-", first):         func(n int64) bool { return first <= n },
			fmt.Sprintf("bytes=-%d", last):          func(n int64) bool { return n >= size-last },
		} {
			checkWithin(t, header, size)
			r, _, _ := ParseRange(header, size) // a rejected range is empty
			for n := range size {
				if isSelected(n) != (r.Start <= n && n < r.Start+r.Length) {
					t.Fatalf("%s selects %v of %d bytes", header, r, size)
				}
			}
		}
	})
}

func TestAHugeBoundEndsWithTheObject(t *testing.T) {
	if got, isPartial, err := ParseRange("bytes=2-99999999999999999999", 5); got != (Range{2, 3}) || !isPartial || err != nil {
		t.Errorf("%v, %t, %v", got, isPartial, err)
	}
}

func TestACopyWithoutARangeHasAllBytes(t *testing.T) {
	if got, err := ParseCopyRange("", 5); got != (Range{0, 5}) || err != nil {
		t.Errorf("%v, %v", got, err)
	}
}
