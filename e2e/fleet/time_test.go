package fleet

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// TestAFleetThatWasOffForAYearComesBack makes a store with a sidecar by clocks that are a year
// behind, and starts it again by the right time: every certificate has expired. Then single
// clocks go wrong.
func TestAFleetThatWasOffForAYearComesBack(t *testing.T) {
	tier.Long(t, tier.Fleet)
	doorward, set := withClock(t, binary(t, "doorward"))
	node, setNode := withClock(t, binary(t, "doorward"))
	set(-366 * 24 * time.Hour)
	f, _ := openWith(t, doorward)
	ctx := t.Context()
	for i := range 3 {
		if err := f.KillNode(i); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.StopSidecar(); err != nil {
		t.Fatal(err)
	}
	set(0, f.GatewayProcess())
	for i := range 3 {
		if err := f.ReplaceNode(ctx, i, node); err != nil {
			t.Fatal(err)
		}
	}
	until(t, func() error {
		_, err := f.Doorward(ctx, 0, "user", "create", "bob")
		return err
	})
	if err := f.StartSidecar(ctx); err != nil {
		t.Fatal(err)
	}
	alice := writer(t, f)
	if got := put(ctx, alice); got != "" {
		t.Errorf("put: %s", got)
	}

	// A sidecar by whose clock requests are not of today lets none pass, and says why.
	set(time.Hour, f.SidecarProcess())
	until(t, func() error { return says(f.SidecarHTTP()+"/readyz", "the clock differs from the store's by -1h0m") })
	if got := asked(t, f); !strings.Contains(got, "RequestTimeTooSkewed") {
		t.Errorf("by a clock that is an hour ahead: %s", got)
	}
	set(0, f.SidecarProcess())
	until(t, func() error { return says(f.SidecarHTTP()+"/readyz", "") })
	if got := asked(t, f); got != "200 " {
		t.Errorf("by the right clock: %s", got)
	}

	// A leader whose clock is hours ahead hands over, says why, and takes part again.
	var leader int
	until(t, func() (err error) {
		leader, err = f.Leader(ctx, 0)
		return err
	})
	stop := write(t, alice)
	setNode(5*time.Hour, f.NodeProcess(leader))
	until(t, func() error { return says(f.API(leader)+"/readyz", "the clock of this node is 5h0m0s ahead") })
	other := (leader + 1) % 3
	until(t, func() error {
		if now, err := f.Leader(ctx, other); err != nil || now == leader {
			return fmt.Errorf("node %d leads, and the clock of %d is wrong: %w", now, leader, err)
		}
		return nil
	})
	if _, err := f.Doorward(ctx, other, "user", "create", "carol"); err != nil {
		t.Error(err)
	}
	setNode(0, f.NodeProcess(leader))
	until(t, func() error { return has(ctx, f, leader, []string{"bob", "carol"}) })
	stop()
}

// says asks for a text and reports an answer that does not have it.
func says(url, want string) error {
	answer, err := http.Get(url)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && (!strings.Contains(string(text), want) || (want == "") != (answer.StatusCode == http.StatusOK)) {
		err = fmt.Errorf("%s: %s %s, want %q", url, answer.Status, text, want)
	}
	return err
}

// asked is what the sidecar answers a proxy about a request of alice.
func asked(t *testing.T, f *stage.Fleet) string {
	t.Helper()
	r, err := http.NewRequest(http.MethodGet, f.SidecarHTTP()+"/pics/a", nil)
	if err == nil {
		err = sigv4.Sign(r, sigv4.Credentials{AccessKeyID: "alice", Secret: "Correct-Horse-1"}, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now()))
	}
	if err != nil {
		t.Fatal(err)
	}
	r.URL.Path = "/auth/nginx/path-style"
	for name, value := range map[string]string{"X-Original-Method": "GET", "X-Original-URI": "/pics/a", "X-Original-Scheme": "http", "X-Real-IP": "127.0.0.1"} {
		r.Header.Set(name, value)
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(answer.StatusCode, " ", string(text))
}
