package clients_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// TestADotHidesNoHeaderFromTheSidecar sends headers that PHP reads as others, because it replaces dots and hyphens with underscores.
func TestADotHidesNoHeaderFromTheSidecar(t *testing.T) {
	echo := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.Header) })
	for _, p := range proxies {
		where := inside
		where.S3 = p.start(t, echo)
		for name, want := range map[string]bool{
			"X.Amz-Copy-Source": false,
			"X-Amz-Copy.Source": false,
			"X_Amz.Tagging":     false,
			"X.Copy.From":       false,
			"X-Amz-Meta-A.b":    p.name != "nginx",
		} {
			_, text := sendWith(t, where, signer(inside.root), http.MethodPut, "/bucket/a", "", name, "other/secret")
			if got := strings.Contains(text, ":[other/secret]"); got != want {
				t.Errorf("%s forwards %s: %t, want %t: %.200s", p.name, name, got, want, text)
			}
		}
	}
}
