package clients_test

import (
	"cmp"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"go.yaml.in/yaml/v3"
)

const extAuthzFilter = "envoy.filters.http.ext_authz"

// envoyManager has the settings of deploy/envoy that decide whether and how ext_authz gets a request's body.
type envoyManager struct {
	Filters []struct {
		Name   string
		Config envoyCheck `yaml:"typed_config"`
	} `yaml:"http_filters"`
	Routing struct {
		Hosts []struct{ Routes []envoyRoute } `yaml:"virtual_hosts"`
	} `yaml:"route_config"`
}

type envoyCheck struct {
	Body struct {
		MaxBytes    int64 `yaml:"max_request_bytes"`
		PackAsBytes bool  `yaml:"pack_as_bytes"`
	} `yaml:"with_request_body"`
	NoBuffering bool `yaml:"disable_request_body_buffering"`
}

type envoyRoute struct {
	Match struct {
		Parameters []struct{ Name string } `yaml:"query_parameters"`
		Headers    []struct {
			Name  string
			Value struct{ Exact string } `yaml:"string_match"`
		}
	}
	Filters map[string]struct {
		Check envoyCheck `yaml:"check_settings"`
	} `yaml:"typed_per_filter_config"`
}

func readEnvoyManager(t *testing.T) envoyManager {
	text, err := os.ReadFile("../../deploy/envoy/envoy.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Resources struct {
			Listeners []struct {
				Chains []struct {
					Filters []struct {
						Manager envoyManager `yaml:"typed_config"`
					}
				} `yaml:"filter_chains"`
			}
		} `yaml:"static_resources"`
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}
	return file.Resources.Listeners[0].Chains[0].Filters[0].Manager
}

func (route envoyRoute) matches(r *http.Request) bool {
	for _, parameter := range route.Match.Parameters {
		if !r.URL.Query().Has(parameter.Name) {
			return false
		}
	}
	for _, header := range route.Match.Headers {
		if header.Name != ":method" || header.Value.Exact != r.Method {
			return false
		}
	}
	return true
}

// findBuffering returns a limit of zero if the body is not buffered. Envoy 1.40 ignores pack_as_bytes in a route.
func (m envoyManager) findBuffering(r *http.Request) (limit int64, asBytes bool) {
	routes := m.Routing.Hosts[0].Routes
	at := slices.IndexFunc(routes, func(route envoyRoute) bool { return route.matches(r) })
	own := routes[at].Filters[extAuthzFilter].Check
	for _, filter := range m.Filters {
		if filter.Name == extAuthzFilter && !own.NoBuffering {
			return cmp.Or(own.Body.MaxBytes, filter.Config.Body.MaxBytes), filter.Config.Body.PackAsBytes
		}
	}
	return 0, false
}

func TestEnvoyPassesBatchDeletionsAndLargeUploads(t *testing.T) {
	where := inside
	where.S3 = startEnvoyed(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
	}))
	client, check := sdkOf(where, where.root), failOnError(t)
	objects := &types.Delete{Objects: []types.ObjectIdentifier{{Key: new("a")}}}
	check(client.DeleteObjects(t.Context(), &s3.DeleteObjectsInput{Bucket: new("photos"), Delete: objects}))
	large := strings.NewReader(strings.Repeat("x", 1<<20))
	check(client.PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("photos"), Key: new("a"), Body: large}))
}
