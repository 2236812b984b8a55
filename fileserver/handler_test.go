package fileserver_test

import (
	"context"
	"testing"
	"time"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// recordingBackend has every bucket, and reports the name of each deletion.
type recordingBackend struct {
	fileserver.Backend
	received chan call.Name
}

func (recordingBackend) CheckRequest(*call.Request) error         { return nil }
func (recordingBackend) ExpireUploads(context.Context, time.Time) {}
func (recordingBackend) Findings() fileserver.Findings            { return nil }
func (recordingBackend) Jobs() []fileserver.Job                   { return nil }
func (recordingBackend) Shutdown()                                {}

func (b recordingBackend) DeleteObjects(_ *call.Request, all []*call.Deletion) error {
	b.received <- all[0].Name
	return nil
}

// A router that normalizes paths would reach another object than the one that the gateway has authorized.
func TestAKeyReachesTheBackendUnchanged(t *testing.T) {
	files := recordingBackend{received: make(chan call.Name, 1)}
	c, _ := servertest.Serve(t, files, servertest.NewConfig(servertest.NewSocket(t)))
	for _, key := range []string{"a%41", "a%2fb", "%2e%2e/other/a", "100%", "../other/a", "a//b", "a+b c;d?e#f"} {
		servertest.Must(t, c.Delete(key))
		if got := <-files.received; got.Bucket != "bucket" || got.Key != key {
			t.Errorf("bucket/%s has become %s/%s", key, got.Bucket, got.Key)
		}
	}
}
