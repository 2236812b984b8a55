package clients_test

import (
	"bytes"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/doorward/doorward/sidecar/frontend"
)

// traefik is what deploy/traefik/doorward.yml sets up.
type traefik struct {
	HTTP struct {
		Routers map[string]struct {
			EntryPoints []string `yaml:"entryPoints"`
			Rule        string
			Middlewares []string
			Service     string
		}
		Middlewares struct {
			Identity, Address struct {
				Headers struct {
					CustomRequestHeaders map[string]string `yaml:"customRequestHeaders"`
				}
			}
			Doorward struct {
				ForwardAuth struct {
					Address             string
					AuthResponseHeaders []string `yaml:"authResponseHeaders"`
				} `yaml:"forwardAuth"`
			}
		}
		Services map[string]struct {
			LoadBalancer struct {
				PassHostHeader bool `yaml:"passHostHeader"`
				Servers        []struct{ URL string }
			} `yaml:"loadBalancer"`
		}
	}
}

// startTraefik puts a stand-in for Traefik in front of a server, which does what Traefik
// documents that it does with the file.
func startTraefik(t *testing.T, behind http.Handler) string {
	t.Helper()
	text, err := os.ReadFile("../../deploy/traefik/doorward.yml")
	if err != nil {
		t.Fatal(err)
	}
	var file traefik
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&file); err != nil {
		t.Fatal(err)
	}
	router, servers := file.HTTP.Routers["s3"], file.HTTP.Services["s3"].LoadBalancer.Servers
	if !slices.Equal(router.Middlewares, []string{"identity", "doorward", "address"}) || router.Service != "s3" || len(servers) != 1 {
		t.Fatalf("not what the stand-in plays: %+v", file)
	}
	door := httptest.NewServer(frontend.New(frontend.Config{Proxy: &frontend.Nginx}, insideAuthorizer))
	t.Cleanup(door.Close)
	auth, err := url.Parse(file.HTTP.Middlewares.Doorward.ForwardAuth.Address)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(behind)
	t.Cleanup(server.Close)
	to, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	pass := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(to); r.Out.Host = r.In.Host }}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name := range file.HTTP.Middlewares.Identity.Headers.CustomRequestHeaders {
			r.Header.Del(name)
		}
		answer, err := http.DefaultClient.Do(forwarded(r, door.URL+auth.Path))
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		defer answer.Body.Close()
		if answer.StatusCode/100 != 2 {
			maps.Copy(w.Header(), answer.Header)
			w.WriteHeader(answer.StatusCode)
			_, _ = io.Copy(w, answer.Body)
			return
		}
		for _, name := range file.HTTP.Middlewares.Doorward.ForwardAuth.AuthResponseHeaders {
			r.Header.Del(name)
			if value := answer.Header.Get(name); value != "" {
				r.Header.Set(name, value)
			}
		}
		r.Host = file.HTTP.Middlewares.Address.Headers.CustomRequestHeaders["Host"]
		pass.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	return proxy.URL
}

// forwarded is the question of Traefik about r.
func forwarded(r *http.Request, to string) *http.Request {
	ask, _ := http.NewRequestWithContext(r.Context(), http.MethodGet, to, nil)
	for name, values := range r.Header {
		if !strings.HasPrefix(name, "X-Forwarded-") && name != "Content-Length" && name != "Connection" && name != "Upgrade" {
			ask.Header[name] = values
		}
	}
	remote, _, _ := net.SplitHostPort(r.RemoteAddr)
	for name, value := range map[string]string{"Method": r.Method, "Proto": "http", "Host": r.Host, "Uri": r.URL.RequestURI(), "For": remote} {
		ask.Header.Set("X-Forwarded-"+name, value)
	}
	return ask
}
