package s3

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestAPlainPathStandsForItself(t *testing.T) {
	for n := range 20 {
		for at := range n + 1 {
			for c := range 256 {
				s := "/" + strings.Repeat("a", at) + string([]byte{byte(c)}) + strings.Repeat("z", n-at)
				want := len(s) >= 8 && c > ' ' && c < 0x7f && strings.IndexByte("!#%'?", byte(c)) < 0
				if got := plainPath(s); got != want {
					t.Fatalf("%q is plain: %v", s, got)
				}
			}
		}
	}
	if plainPath("") || plainPath("bucket/key") {
		t.Error("a path without slash is plain")
	}
}

// TestAPlainPathIsReadAsAnyOther compares the short way to bucket and key with the
// one for any path.
func TestAPlainPathIsReadAsAnyOther(t *testing.T) {
	tier.CI(t)
	r := rand.New(rand.NewPCG(3, 4))
	pieces := []string{"a", "B_1", ".", "..", "-", "~", "*", ":", "+", "&", "=", strings.Repeat("x", 251), strings.Repeat("k", 1020)}
	some := func() (s string) {
		for range r.IntN(5) {
			s += pieces[r.IntN(len(pieces))]
		}
		return s
	}
	taken, refused := 0, 0
	for range 50_000 {
		bucket, key := some(), some()
		if r.IntN(2) == 0 {
			key += "/" + some()
		}
		var short, path, long Result
		err1, err2 := short.locateAt(bucket, key, true), long.locateEscaped(bucket, key)
		if fmt.Sprint(err1) != fmt.Sprint(err2) || short.Place != long.Place {
			t.Fatalf("bucket %q, key %q: %+v, %v; by the long way %+v, %v", bucket, key, short.Place, err1, long.Place, err2)
		}
		if err := path.locatePath(bucket+"/"+key, true); fmt.Sprint(err) != fmt.Sprint(err2) || path.Place != long.Place {
			t.Fatalf("path %q/%q: %+v, %v; by the long way %+v, %v", bucket, key, path.Place, err, long.Place, err2)
		}
		if err1 == nil {
			taken++
		} else {
			refused++
		}
	}
	if taken == 0 || refused == 0 {
		t.Errorf("%d taken, %d refused: this test shows less than it says", taken, refused)
	}
}

// TestARememberedHostIsReadByItsOwnMapperAlone uses one Result again, as callers do.
func TestARememberedHostIsReadByItsOwnMapperAlone(t *testing.T) {
	any, err := New(Config{OtherHosts: true})
	if err != nil {
		t.Fatal(err)
	}
	own, err := New(Config{Endpoints: []string{"s3.test"}})
	if err != nil {
		t.Fatal(err)
	}
	var r Result
	for i, c := range []struct {
		mapper       *Mapper
		host, bucket string // empty: refused
	}{
		{any, "photos.s3.test", "path"}, {any, "photos.s3.test", "path"}, {own, "photos.s3.test", "photos"}, {own, "s3.test", "path"},
		{own, "photos.s3.test", "photos"}, {own, "s3.test", "path"}, {own, "other.test", ""}, {any, "other.test", "path"}, {own, "other.test", ""},
	} {
		err := c.mapper.Map(&Request{Method: "GET", Target: "/path/a", Host: c.host}, &r)
		if r.Bucket != c.bucket || (err != nil) != (c.bucket == "") {
			t.Errorf("%d: %s names bucket %q, %v; want %q", i, c.host, r.Bucket, err, c.bucket)
		}
	}
}
