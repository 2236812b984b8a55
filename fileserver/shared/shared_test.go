//go:build linux

package shared

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/fileserver/internal/checksum"
)

var hostileRecords = []string{
	`{"etag":"\"a\"","type":"text/plain","metadata":{"a":"b"},"checksum":{"algorithm":"CRC32","value":"AAAAAA=="}}`,
	`{"etag":"a\r\nX: y"}`, `{"metadata":{"a: b\r\nX":"y"}}`, `{"checksum":{"algorithm":"Type","value":"x"}}`, `{"tags":1}`, externalMark, "",
}

// checkRecord fails if an extended attribute could add a header to a response, or cause a panic.
func checkRecord(t *testing.T, data []byte) {
	r := parseRecord(data)
	if text := fmt.Sprint(r.ETag, r.Checksum, r.properties); strings.ContainsAny(text, "\r\n\x00") {
		t.Errorf("%q yields %q", data, text)
	}
	if r.Checksum.Algorithm != "" && checksum.NewHash(r.Checksum.Algorithm) == nil {
		t.Errorf("the algorithm %q is unknown", r.Checksum.Algorithm)
	}
	first, _ := json.Marshal(r)
	if second, _ := json.Marshal(parseRecord(first)); string(first) != string(second) {
		t.Errorf("%s becomes %s", first, second)
	}
}

func FuzzParseRecord(f *testing.F) {
	for _, seed := range hostileRecords {
		f.Add([]byte(seed))
	}
	f.Fuzz(checkRecord)
}

func TestMutatedRecordsAreHarmless(t *testing.T) {
	random, pieces := rand.New(rand.NewPCG(1, 0)), []string{`\r`, `\n`, `\u0000`, `"`, ":", " ", "\xff"}
	for range 5000 {
		seed := hostileRecords[random.IntN(len(hostileRecords))]
		at := random.IntN(len(seed) + 1)
		checkRecord(t, []byte(seed[:at]+pieces[random.IntN(len(pieces))]+seed[at:]))
	}
	if parseRecord([]byte(hostileRecords[0])).ContentType != "text/plain" {
		t.Error("a valid record is ignored")
	}
}

func FuzzValidKeysStayInTheirBucket(f *testing.F) {
	for _, seed := range []string{"a", "a/", "a//", "..", "a/../b", "/a", ".", "./", "a\x00", "a/" + tempPrefix} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, key string) {
		if isValidKey(key) && path.Join("bucket", key) != "bucket/"+strings.TrimSuffix(key, "/") {
			t.Errorf("%q is valid", key)
		}
	})
}

func FuzzSystemIDsAreNeverApplied(f *testing.F) {
	for _, seed := range []string{"1001:100", "0:100", "1001:0", "999:100", "1001:6", "4294967295:100", "1001:4294967295", "4294967296:100", "-1:100", "1001", "2000:100", "1001:2000"} {
		f.Add(seed)
	}
	s := &server{Config: Config{MinUID: 1000, GIDs: []uint32{0, 100}}, own: identity{uid: 2000, gid: 2000}}
	f.Fuzz(func(t *testing.T, owner string) {
		id, err := s.identify(owner)
		isOrdinary := func(n int) bool { return n >= 1000 && n != 2000 && uint32(n) != unchanged }
		if owner != "" && err == nil && !(isOrdinary(id.uid) && (id.gid == 100 || isOrdinary(id.gid))) || owner == "1001:100" && err != nil {
			t.Errorf("%q: %v, %v", owner, id, err)
		}
	})
}

func TestGroupsThatAreNotAllowedAreIgnored(t *testing.T) {
	s := &server{Config: Config{MinUID: 1}}
	if groups, err := lookUpGroups(0, s.allowsGID); err != nil || strings.Contains(fmt.Sprint(" ", groups), "[0") {
		t.Errorf("root has the groups %v, %v", groups, err)
	}
}

func TestTheGroupCacheIsBoundedAndExpires(t *testing.T) {
	var c groupCache
	now := time.Now()
	for uid := range 2*maxCachedUsers + 1 {
		c.store(uid, []int{uid}, nil, now)
	}
	_, isFresh := c.load(2*maxCachedUsers, now)
	if _, isKept := c.load(2*maxCachedUsers, now.Add(groupLifetime)); len(c.users) > maxCachedUsers || !isFresh || isKept {
		t.Errorf("%d users; fresh: %v; kept after its lifetime: %v", len(c.users), isFresh, isKept)
	}
}

func TestAFailedCheckNamesItsRemedy(t *testing.T) {
	s := &server{Config: Config{Dir: t.TempDir()}, own: identity{uid: 12345}}
	if err := s.openDefaultState(); err == nil || !strings.Contains(err.Error(), "install -d -o 12345 -m 700 "+s.Dir+"/.doorward") {
		t.Errorf("a state directory of another user: %v", err)
	}
}
