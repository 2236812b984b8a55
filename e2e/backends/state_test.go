package backends

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// state describes everything at a server that the user must not change, by name.
type state map[string]string

// changes lists the differences from an earlier state.
func (s state) changes(before state) (list []string) {
	names := maps.Clone(s)
	maps.Copy(names, before)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		was, existed := before[name]
		if is, exists := s[name]; is != was || exists != existed {
			list = append(list, fmt.Sprintf("%s: %.300q (exists: %v) became %.300q (exists: %v)", name, was, existed, is, exists))
		}
	}
	return list
}

// readState reads the protected state with the server's own key, and from its files if they are the objects.
func (f *fixture) readState(t *testing.T) state {
	s := state{}
	if !f.hidesFolders {
		clear(f.listed)
	}
	var list struct {
		Names []string `xml:"Buckets>Bucket>Name"`
	}
	must(t, xml.Unmarshal([]byte(f.backend.do(t, request{method: "GET"}).body), &list))
	for _, bucket := range list.Names {
		if bucket != "own" && !strings.HasPrefix(bucket, workloadBucket) {
			f.readBucket(t, s, bucket)
		}
	}
	for name, v := range f.listed {
		s[name] = f.readVersion(t, v)
	}
	for path, id := range f.uploads {
		bucket, key, _ := strings.Cut(path, "/")
		parts := f.backend.try(t, request{method: "GET", bucket: bucket, key: key, query: pairs("uploadId", id)})
		s["upload "+path] = fmt.Sprint(parts.status, strings.Count(parts.body, "<Part>"), parts.element("ETag"))
	}
	if f.objects != "" {
		f.readFiles(t, s)
	}
	return s
}

// readBasicBucket reads the objects of a server that may ignore every subresource.
func (f *fixture) readBasicBucket(t *testing.T, s state, bucket string) {
	var page struct {
		IsTruncated bool
		Keys        []string `xml:"Contents>Key"`
	}
	must(t, xml.Unmarshal([]byte(f.backend.do(t, request{method: "GET", bucket: bucket}).body), &page))
	if page.IsTruncated {
		t.Fatalf("%s has more than one page", bucket)
	}
	s[bucket] = "exists"
	if cors := f.backend.try(t, request{method: "GET", bucket: bucket, query: pairs("cors", "")}); strings.Contains(cors.body, "<CORSRule>") {
		s[bucket+"?cors"] = cors.body
	}
	for _, key := range page.Keys {
		if !isGranted(bucket, key) {
			s[bucket+"/"+key] = describe(f.backend.try(t, request{method: "GET", bucket: bucket, key: key}))
		}
	}
}

func (f *fixture) readBucket(t *testing.T, s state, bucket string) {
	if f.isBasic {
		f.readBasicBucket(t, s, bucket)
		return
	}
	for _, subresource := range []string{"versioning", "tagging", "cors", "lifecycle", "policy"} {
		s[bucket+"?"+subresource] = describe(f.backend.try(t, request{method: "GET", bucket: bucket, query: pairs(subresource, "")}))
	}
	for query := pairs("versions", ""); ; {
		var page struct {
			IsTruncated                        bool
			NextKeyMarker, NextVersionIdMarker string
			Entries                            []version `xml:",any"`
		}
		must(t, xml.Unmarshal([]byte(f.backend.do(t, request{method: "GET", bucket: bucket, query: query}).body), &page))
		for _, v := range page.Entries {
			if v.Key != "" && !isGranted(bucket, v.Key) {
				v.bucket = bucket
				f.listed[fmt.Sprintf("%s/%s version %s", bucket, v.Key, v.ID)] = v
			}
		}
		if !page.IsTruncated {
			return
		}
		query = pairs("versions", "", "key-marker", page.NextKeyMarker, "version-id-marker", page.NextVersionIdMarker)
	}
}

// version is an entry of a listing of versions.
type version struct {
	bucket        string
	Key, IsLatest string
	ID            string `xml:"VersionId"`
}

func (f *fixture) readVersion(t *testing.T, v version) string {
	description := v.IsLatest
	for _, subresource := range []string{"", "tagging", "legal-hold", "retention"} {
		query := pairs("versionId", v.ID, subresource, "")
		delete(query, "")
		if v.ID == "null" {
			delete(query, "versionId")
		}
		description += describe(f.backend.try(t, request{method: "GET", bucket: v.bucket, key: v.Key, query: query}))
	}
	return description
}

// describe returns the parts of a response that depend only on what is stored.
func describe(r response) string {
	if r.status != 200 {
		return fmt.Sprint(" ", r.status)
	}
	return " " + r.header.Get("X-Amz-Meta-Note") + r.body
}

// readFiles adds the content and extended attributes of each file and directory that is not the user's. Unfinished uploads
// and old versions are read through S3, because their paths do not show the key.
func (f *fixture) readFiles(t *testing.T, s state) {
	for _, dir := range []string{cmp.Or(f.oldVersions, f.objects), f.objects} {
		note := filepath.Join(dir, "..", "note.txt")
		s[note] = describeFile(note)
	}
	must(t, filepath.WalkDir(f.objects, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == f.objects {
			return err
		}
		name := strings.TrimSuffix(path, "\xff.doorward") // the built-in server renames a file whose name a folder needs
		bucket, key, _ := strings.Cut(strings.TrimPrefix(name, f.objects+"/"), "/")
		if entry.IsDir() && key != "" {
			key += "/"
		}
		switch {
		case !entry.IsDir():
		case bucket == "own" || bucket == ".vgwlocks" || bucket == ".doorward" || strings.HasPrefix(bucket, workloadBucket) || key == ".sgwtmp/":
			return fs.SkipDir
		}
		if !isGranted(bucket, key) {
			s[name] += describeFile(path)
		}
		return nil
	}))
}

func describeFile(path string) string {
	content, err := os.ReadFile(path)
	description, buffer := fmt.Sprintf("%s %v", content, os.IsNotExist(err)), make([]byte, 64<<10)
	n, _ := unix.Listxattr(path, buffer)
	for _, name := range slices.Sorted(strings.SplitSeq(string(buffer[:max(n, 0)]), "\x00")) {
		n, _ := unix.Getxattr(path, name, buffer)
		description += fmt.Sprintf(" %s=%s", name, buffer[:max(n, 0)])
	}
	return description
}
