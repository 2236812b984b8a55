// Package modeltest sends seeded sequences of requests to a file server, and compares each response with a naive model of S3.
// DOORWARD_SEED selects other sequences.
package modeltest

import (
	"cmp"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// Server is a running file server without buckets.
type Server struct {
	Client *servertest.Client
	// Clock is that of the built-in mode. It is nil for the shared mode, which has no versions and the file system's time.
	Clock *servertest.Clock
	// ExpireVersions removes the versions that have been noncurrent for longer than age.
	ExpireVersions func(bucket string, age time.Duration)
	// ApplyRules runs one sweep with a lifecycle configuration.
	ApplyRules func(bucket, document string)
}

func (s *Server) isShared() bool { return s.Clock == nil }

// step sends requests, and applies them to the model.
type step func(*sequence)

// A step that is listed twice runs twice as often.
var (
	objectSteps = []step{
		(*sequence).put, (*sequence).put, (*sequence).put, (*sequence).copyObject, (*sequence).copyObject, (*sequence).tag,
		(*sequence).continueUpload, (*sequence).continueUpload, (*sequence).continueUpload, (*sequence).continueUpload,
		(*sequence).remove, (*sequence).removeVersion, (*sequence).removeVersion, (*sequence).removeSeveral,
		(*sequence).get, (*sequence).get, (*sequence).get, (*sequence).head, (*sequence).list, (*sequence).list,
	}
	historySteps = []step{(*sequence).switchVersioning, (*sequence).switchVersioning, (*sequence).passDays}
	ruleSteps    = []step{(*sequence).applyRule, (*sequence).applyRule}
	lockSteps    = []step{(*sequence).changeRule, (*sequence).changeRetention, (*sequence).changeRetention, (*sequence).changeRetention, (*sequence).changeHold, (*sequence).removeVersion}
)

// run is the state that all sequences at a server share.
type run struct {
	Server
	seed     uint64
	observed sync.Map // of [difference]
}

// Run compares a server with the model: first one client at a time, and then concurrent clients on several buckets.
func Run(t *testing.T, server Server) {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("DOORWARD_SEED"), "1"), 10, 64)
	servertest.Must(t, err)
	r := &run{Server: server, seed: seed}
	// The HTTP handlers compare dates with the real time: they ignore a condition in the future, and reject a retention in the past.
	past, future := time.Now().AddDate(-10, 0, 0), time.Now().AddDate(1, 0, 0)
	r.playAlone(t, "plain", past, 500, objectSteps)
	r.playAlone(t, "versioned", past, 700, slices.Concat(objectSteps, historySteps))
	if !r.isShared() {
		r.playAlone(t, "locked", future, 1000, slices.Concat(objectSteps, historySteps, lockSteps))
		r.playAlone(t, "ruled", future, 600, slices.Concat(objectSteps, historySteps, ruleSteps)) // no age counts from before the real time
	}
	r.playTogether(t)
	if !t.Failed() {
		r.checkDifferences(t)
	}
}

func (r *run) playAlone(t *testing.T, name string, start time.Time, count int, steps []step) {
	t.Run(name, func(t *testing.T) {
		s := r.newSequence(t, name, "")
		if !r.isShared() {
			r.Clock.Set(start)
			s.ownsClock = true
		}
		servertest.Must(t, s.MakeBucket())
		s.play(count, steps)
	})
}

// playTogether gives each client its own folder in a bucket that others use too.
func (r *run) playTogether(t *testing.T) {
	var clients sync.WaitGroup
	defer clients.Wait()
	for i, name := range []string{"invoices", "nightly-dumps", "www"} {
		hasLock := i > 0 && !r.isShared()
		_, err := r.Client.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: &name, ObjectLockEnabledForBucket: &hasLock})
		servertest.Must(t, err)
		for _, folder := range []string{"one/", "two/", "three/"} {
			clients.Go(func() {
				t.Run("together in "+name+"/"+folder, func(t *testing.T) {
					s := r.newSequence(t, name, folder)
					if hasLock {
						s.model.setVersioning(enabled)
						s.model.setRule(rule{})
					}
					s.play(80, objectSteps)
				})
			})
		}
	}
}

func (r *run) checkDifferences(t *testing.T) {
	own := builtInDifferences
	if r.isShared() {
		own = sharedDifferences
	}
	for _, d := range slices.Concat(commonDifferences, own) {
		if _, isObserved := r.observed.LoadAndDelete(d); !isObserved {
			t.Errorf("no sequence has shown the difference %q", d)
		}
	}
	for d := range r.observed.Range {
		t.Errorf("this mode is not permitted the difference %q", d)
	}
}
