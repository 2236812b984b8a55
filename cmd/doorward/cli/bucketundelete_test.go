package cli

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/cmd/doorward/undelete"
)

// bucketWithRules has the deleted keys tmp/a and tmp/b.
type bucketWithRules struct {
	rules string
	err   error
}

func (b bucketWithRules) Send(_ context.Context, _, _ string, query url.Values) (http.Header, []byte, error) {
	if query.Has("lifecycle") {
		return nil, []byte("<LifecycleConfiguration><Rule><ID>scratch</ID>" + b.rules + "</Rule></LifecycleConfiguration>"), b.err
	}
	var entries string
	for _, key := range []string{"tmp/a", "tmp/b"} {
		fields := "<Key>" + key + "</Key><LastModified>2026-03-01T00:00:00Z</LastModified>"
		entries += "<DeleteMarker>" + fields + "<VersionId>2</VersionId><IsLatest>true</IsLatest></DeleteMarker><Version>" + fields + "</Version>"
	}
	return nil, []byte("<ListVersionsResult>" + entries + "</ListVersionsResult>"), nil
}

func TestUndeleteNamesARuleThatExpiresTheKeysAgain(t *testing.T) {
	t.Parallel()
	const enabled, expires = "<Status>Enabled</Status>", "<Expiration><Days>7</Days></Expiration>"
	for name, row := range map[string]struct {
		bucket  bucketWithRules
		warning string
	}{
		"a rule for the keys":       {bucketWithRules{rules: enabled + "<Prefix>tmp/</Prefix>" + expires}, `rule "scratch"`},
		"a rule for another folder": {bucketWithRules{rules: enabled + "<Prefix>logs/</Prefix>" + expires}, ""},
		"a disabled rule":           {bucketWithRules{rules: "<Status>Disabled</Status>" + expires}, ""},
		"a rule for old versions":   {bucketWithRules{rules: enabled + "<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration>"}, ""},
		"a rule for a tag":          {bucketWithRules{rules: enabled + "<Filter><Tag/></Filter>" + expires}, "cannot be checked"},
		"no rules":                  {bucketWithRules{err: &client.Error{Status: 404}}, ""},
		"a server without rules":    {bucketWithRules{err: &client.Unavailable{Cause: &client.Error{Status: 501}}}, ""},
		"no permission":             {bucketWithRules{err: &client.Error{Status: 403}}, "cannot be checked"},
	} {
		var messages strings.Builder
		err := (&app{Process: Process{Out: io.Discard, Err: &messages}}).undelete(t.Context(), &undelete.Job{Bucket: row.bucket})
		if text := messages.String(); err != nil || !strings.Contains(text, row.warning) || strings.Count(text, "Warning") != min(1, len(row.warning)) {
			t.Errorf("%s: %v\n%s", name, err, text)
		}
	}
}
