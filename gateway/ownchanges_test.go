package gateway

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	feed "github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/sidecar"
)

// laggingSource delays each change on its way to the sidecar.
type laggingSource struct{ sidecar.Source }

func (s laggingSource) Follow(ctx context.Context, from feed.Position, sink func(feed.Frame) error) error {
	return s.Source.Follow(ctx, from, func(f feed.Frame) error {
		if _, isChange := f.(feed.Delta); isChange {
			time.Sleep(50 * time.Millisecond)
		}
		return sink(f)
	})
}

// TestCallersReadTheirOwnChanges includes a tenant, who receives no index.
func TestCallersReadTheirOwnChanges(t *testing.T) {
	t.Parallel()
	_, member, _ := tenant(t, "readers")
	w, config := worldOf(t), sidecar.DefaultConfig()
	config.Patience = time.Minute
	lagging, err := sidecar.New(config, laggingSource{w.node.Feed()})
	if err != nil {
		t.Fatal(err)
	}
	defer service.Start("sidecar", lagging.Run).Stop()
	if err := lagging.Wait(t.Context(), w.node.View().Index()); err != nil {
		t.Fatal(err)
	}
	w.authorizer = lagging
	for name, over := range map[string]Sidecar{"inside": Inside{lagging}, "socket": overSocket(t)} {
		for account, as := range map[string]sigv4.Credentials{"tenant": member, "operator": w.root} {
			s := &shelf{buckets: map[string]bool{}}
			front := front(t, &server{answer: s.answer}, withStore(t), func(c *Config) { c.Sidecar = over })
			bucket, refused := "readers-"+account+"-"+name, w.refusals()
			want := func(status int, as sigv4.Credentials, method, path, body string) {
				t.Helper()
				r := request(t, as, method, front, "/"+bucket+path, sigv4.HexBody([]byte(body)), strings.NewReader(body), "X-Doorward-Wait", "0")
				if got, text := send(t, r); got != status {
					t.Fatalf("%s %s%s: %d %s", method, bucket, path, got, text)
				}
			}
			want(200, as, "PUT", "", "")
			want(204, as, "PUT", "?policy", fmt.Sprintf(publicRead, bucket))
			want(404, sigv4.Credentials{}, "GET", "/a", "")
			if w.refusals() != refused {
				t.Errorf("%s: the gateway's own query counts as a denied request: %+v", name, lagging.Refusals(1))
			}
			want(204, as, "DELETE", "?policy", "")
			want(403, sigv4.Credentials{}, "GET", "/a", "")
		}
	}
}
