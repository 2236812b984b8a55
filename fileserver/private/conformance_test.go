package private

import (
	"io"
	"path/filepath"
	"testing"
	"time"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/modeltest"
	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/tier"
)

func TestConformance(t *testing.T) {
	for _, store := range []string{withXattrs, withoutXattrs} {
		t.Run(store, func(t *testing.T) {
			if store == withoutXattrs {
				tier.CI(t)
			}
			servertest.Conformance(t, true, func(t *testing.T, disk durable.Syncer, log io.Writer) (fileserver.Backend, string, string) {
				dirs := newLayout(t, store)
				return openIn(t, dirs, disk, log), filepath.Dir(dirs.objects), dirs.objects
			})
		})
	}
}

func TestModel(t *testing.T) {
	tier.CI(t)
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithClock(t, dirs)
		expire := func(bucket string, age time.Duration) { s.in(bucket).expire(age) }
		s.files.guard = nil
		applyRules := func(bucket, document string) {
			must(t, s.files.WriteLifecycle(bucket, call.Lifecycle{Document: []byte(document), TransitionMinimum: "any"}))
			s.files.Sweep(s.ctx)
			must(t, s.files.WriteLifecycle(bucket, call.Lifecycle{}))
		}
		modeltest.Run(t, modeltest.Server{Client: s.simple, Clock: s.clock, ExpireVersions: expire, ApplyRules: applyRules})
	})
}
