package move

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/confine"
)

func newServerWithRules() *server {
	s := newServer(map[string]stored{})
	s.settings = map[string]string{
		"lifecycle":    "<LifecycleConfiguration><Rule><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>",
		"replication":  "<ReplicationConfiguration><Rule><Destination><Bucket>theirs</Bucket></Destination></Rule></ReplicationConfiguration>",
		"logging":      "<BucketLoggingStatus><LoggingEnabled><TargetBucket>logs</TargetBucket></LoggingEnabled></BucketLoggingStatus>",
		"notification": "<NotificationConfiguration><QueueConfiguration><Queue>q</Queue></QueueConfiguration></NotificationConfiguration>",
		"cors":         "<CORSConfiguration><CORSRule/></CORSConfiguration>",
	}
	return s
}

func TestTheRulesOfAnOwnerAreListedAndDeleted(t *testing.T) {
	s := newServerWithRules()
	before := maps.Clone(s.settings)
	found, err := s.bucket("main").ListRules(t.Context(), false)
	if len(found) != 4 || err != nil || !strings.Contains(found[1], `Bucket="theirs"`) || !maps.Equal(before, s.settings) {
		t.Errorf("%q, %v", found, err)
	}
	found, err = s.bucket("main").ListRules(t.Context(), true)
	if left := strings.Join(slices.Collect(maps.Values(s.settings)), ""); found != nil || err != nil || strings.Contains(left, "<Rule>") || strings.Contains(left, "Queue") ||
		strings.Contains(left, "logs") || s.settings["cors"] == "" {
		t.Errorf("%q, %v, and the server has %s", found, err, left)
	}
}

func TestRulesThatRemainOrCannotBeReadAreReported(t *testing.T) {
	respondTo := func(method string, status int) func(*server) {
		return func(s *server) {
			s.intercept = func(_ int, r Request) (*confine.Response, error) {
				if r.Method == method {
					return &confine.Response{Status: status}, nil
				}
				return nil, nil
			}
		}
	}
	for name, row := range map[string]struct {
		prepare func(*server)
		found   int
		fails   bool
	}{
		"the server ignores deletions": {respondTo(http.MethodDelete, 204), 2, false},
		"it rejects them":              {respondTo(http.MethodDelete, 403), 1, true},
		"it rejects reads":             {respondTo(http.MethodGet, 403), 0, true},
		"it is unknown":                {func(s *server) { s.product = compat.Unknown }, 0, true},
		"it lacks the bucket":          {func(s *server) { s.objects = nil }, 0, false},
	} {
		s := newServerWithRules()
		row.prepare(s)
		if found, err := s.bucket("main").ListRules(t.Context(), true); len(found) != row.found || (err != nil) != row.fails {
			t.Errorf("%s: %q, %v", name, found, err)
		}
	}
}
