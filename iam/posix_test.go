package iam

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

func TestParseIDRange(t *testing.T) {
	for text, want := range map[string]IDRange{
		"10000-59999": {10000, 59999}, "100": {100, 100}, "1-4294967294": {1, 4294967294},
		"": {}, "0": {}, "0-100": {}, "9-1": {}, "1-4294967295": {}, "1-4294967296": {}, "-1": {}, "1-": {}, "1-2-3": {}, "+1-2": {}, "1 - 2": {}, "0x10": {},
	} {
		if got, err := ParseIDRange(text); got != want || (err == nil) != (want != IDRange{}) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

// checkRead fails if a source yields ids outside its range, or ids that do not survive their tag.
func checkRead(t *testing.T, allowed, uid, gid string) (ids *POSIX) {
	r, err := ParsePOSIXRange(allowed, "")
	if err != nil {
		return nil
	}
	source := POSIXSource{UID: "u", GID: "g", Range: r}
	ids, err = source.Read(func(name string) []string { return []string{map[string]string{"u": uid, "g": gid}[name]} })
	switch {
	case (ids == nil) == (err == nil):
		t.Errorf("%q and %q in %s: %v, %v", uid, gid, allowed, ids, err)
	case ids == nil:
	case min(ids.UID, ids.GID) < max(1, r.UIDs.Min) || max(ids.UID, ids.GID) > r.UIDs.Max || *POSIXOfTag(ids.Tags()[0].Value) != *ids:
		t.Errorf("%q and %q in %s: %v", uid, gid, allowed, ids)
	}
	return ids
}

func TestASourceYieldsExactlyTheIDsInItsRange(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		low, high, uid, gid := random.IntN(8), random.IntN(8), random.IntN(10)-1, random.IntN(10)-1
		got := checkRead(t, fmt.Sprintf("%d-%d", low, high), fmt.Sprint(uid), fmt.Sprint(gid))
		if want := low > 0 && low <= min(uid, gid) && max(uid, gid) <= high; (got != nil) != want {
			t.Fatalf("%d:%d in %d-%d: %v", uid, gid, low, high, got)
		}
	}
}

func FuzzPOSIXSource(f *testing.F) {
	f.Add("1000-2000", "1000", "2000")
	f.Add("1-4294967294", "4294967296", "-0")
	f.Fuzz(func(t *testing.T, allowed, uid, gid string) { checkRead(t, allowed, uid, gid) })
}
