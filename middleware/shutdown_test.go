package middleware

import (
	"context"
	"net/http"
	"net/http/httptest"
	"runtime/pprof"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/sidecar"
)

func hasBackgroundTasks() bool {
	var stacks strings.Builder
	pprof.Lookup("goroutine").WriteTo(&stacks, 1)
	return strings.Contains(stacks.String(), "(*decider).run")
}

// It is not parallel, so no other test has background tasks.
func TestRequestsFinishAndAreBilledDuringAShutdown(t *testing.T) {
	for name, isEmbedded := range map[string]bool{"socket": false, "embedded": true} {
		t.Run(name, func(t *testing.T) {
			s := startSite(t, isEmbedded)
			stopAuthorizer := func() error { return nil }
			if isEmbedded {
				stopAuthorizer = s.embedOwnAuthorizer().Stop
			}
			started, resume := make(chan struct{}), make(chan struct{})
			server := httptest.NewServer(s.wrap(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodPut && r.URL.Path == "/docs/a" {
					close(started)
					<-resume
				}
				s.objects.ServeHTTP(w, r)
			})))
			defer server.Close()
			s.url = server.URL
			upload := s.newUploads(strings.Clone)["signed chunks"]
			status := make(chan int)
			go func() {
				got, _, _ := send(http.DefaultClient, upload)
				status <- got
			}()
			<-started
			wait.Until(t, "the background tasks run", hasBackgroundTasks)
			s.cancel()
			_ = stopAuthorizer()
			wait.Until(t, "the background tasks have stopped", func() bool { return !hasBackgroundTasks() })
			close(resume)
			if got := <-status; got != http.StatusOK {
				t.Errorf("the running upload gets %d", got)
			}
			s.expect(s.newRequest(s.Root, "PUT /docs/late", content), http.StatusOK)
			s.expect(s.newRequest(anonymous, "DELETE /docs/a", ""), http.StatusForbidden)
			must(t, server.Config.Shutdown(context.Background()))
			s.expectContent("docs/a", content)

			var received uint64
			for _, row := range s.authorizer.Usage(100) {
				received += row.Received
			}
			if want := uint64(upload.ContentLength) + uint64(len(content)); received != want {
				t.Errorf("%d bytes are billed, want %d", received, want)
			}
		})
	}
}

// embedOwnAuthorizer replaces the authorizer by one that the test can stop, as the signal does in a program.
func (s *site) embedOwnAuthorizer() *service.Part {
	authorizer, err := sidecar.New(sidecar.DefaultConfig(), s.Cluster.Feed())
	must(s.t, err)
	part := service.Start("authorizer", authorizer.Run)
	must(s.t, authorizer.Wait(s.t.Context(), s.Cluster.View().Index()))
	s.authorizer = authorizer
	s.config.Authorizer = authorizer
	return part
}
