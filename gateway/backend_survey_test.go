package gateway

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/accesslog"
)

// newSurveyedServer returns a server with the buckets log and broken. The log has one record of a retention.
func newSurveyedServer(t *testing.T, name, record string) Config {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch strings.Trim(r.URL.Path, "/") {
		case "":
			fmt.Fprint(w, "<ListAllMyBucketsResult/>")
		case "log":
			fmt.Fprint(w, "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>retention/a.json</Key><Size>1</Size></Contents></ListBucketResult>")
		case "log/retention/a.json":
			fmt.Fprint(w, record)
		case "broken":
			w.WriteHeader(http.StatusInternalServerError)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)
	backend, _ := url.Parse(server.URL)
	return Config{Name: name, Backend: backend, Region: "us-east-1", Key: sigv4.Credentials{AccessKeyID: "gateway", Secret: "secret"}}
}

func TestASurveyNamesEachBucketThatCannotBeServed(t *testing.T) {
	t.Parallel()
	c, unusable := newSurveyedServer(t, "", ""), newSurveyedServer(t, "ceph", "")
	unusable.Backend.Scheme = "https"
	c.MoreBackends = []Config{unusable}
	survey, err := c.SurveyBuckets(t.Context(), map[string]string{"log": "", "lost": "main", "broken": "", "far": "ceph", "moved": "added"})
	if err != nil || len(survey.Missing) != 4 {
		t.Fatalf("got %v, %v", survey, err)
	}
	for bucket, want := range map[string]string{"lost": "main does not have it", "broken": "status 500", "far": "ceph does not respond", "moved": "lack its S3 server added"} {
		if !strings.Contains(survey.Missing[bucket], want) {
			t.Errorf("%s: %q, want %q", bucket, survey.Missing[bucket], want)
		}
	}
}

func TestASurveyFindsTheLongestRetention(t *testing.T) {
	t.Parallel()
	const fails = -1
	for name, row := range map[string]struct {
		log    accesslog.Config
		record string
		want   int
	}{
		"a longer record":  {accesslog.Config{Bucket: "log", KeepDays: 90}, `{"keep_days":400}`, 400},
		"a shorter record": {accesslog.Config{Bucket: "log", KeepDays: 90}, `{"keep_days":7}`, 90},
		"no limit before":  {accesslog.Config{Bucket: "log", KeepDays: 90}, `{"keep_days":0}`, 0},
		"no limit now":     {accesslog.Config{Bucket: "log"}, `{"keep_days":400}`, 0},
		"no setting":       {accesslog.Config{Bucket: "log", KeepDays: 30, InheritsRetention: true}, `{"keep_days":400}`, 30},
		"no log":           {accesslog.Config{Bucket: "lost", KeepDays: 90}, "", 90},
		"a corrupt record": {accesslog.Config{Bucket: "log", KeepDays: 90}, "{", fails},
		"a failing server": {accesslog.Config{Bucket: "broken", KeepDays: 90}, "", fails},
	} {
		c := newSurveyedServer(t, "", `{"keep_days":1}`)
		c.MoreBackends = []Config{newSurveyedServer(t, "added", row.record)}
		c.AccessLog = row.log
		survey, err := c.SurveyBuckets(t.Context(), map[string]string{row.log.Bucket: "added"})
		if (err != nil) != (row.want == fails) || err == nil && survey.KeepDays != row.want {
			t.Errorf("%s: got %v, %v", name, survey, err)
		}
	}
}
