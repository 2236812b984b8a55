package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAVolumeWithBucketsAtItsRootIsRejected(t *testing.T) {
	t.Setenv(keyVariable, "gateway:secret")
	for folders, bucket := range map[string]string{
		"":                     "",
		"lost+found .snapshot": "",
		"s3":                   "",
		"s3 backend .vgwlocks": "",
		"photos .vgwlocks":     "photos",
		"backend":              "backend",
		"s3 backend photos":    "photos",
		"s3_new":               "s3_new", // an interrupted switch
	} {
		dir := t.TempDir()
		for folder := range strings.FieldsSeq(folders) {
			if err := os.Mkdir(filepath.Join(dir, folder), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		if err := checkVolume(dir); (err == nil) != (bucket == "") {
			t.Fatalf("%q: %v", folders, err)
		}
		if bucket == "" {
			continue
		}
		err := run([]string{"--volume", "127.0.0.1:0", dir}, nil, io.Discard)
		if err == nil || !strings.Contains(err.Error(), `"`+bucket+`" at its root`) {
			t.Errorf("%q: %v", folders, err)
		}
		if after, _ := os.ReadDir(dir); len(after) != len(strings.Fields(folders)) {
			t.Errorf("%q: the server has changed the volume: %v", folders, after)
		}
	}
}
