package private

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/internal/fileprotocol"
)

// send returns the status and the body of the response to a gateway's request.
func (s *server) send(method, target, body string) string {
	r := httptest.NewRequest(method, target, strings.NewReader(body))
	r.Header.Set(fileprotocol.AuthorizedHeader, "true")
	response, err := fileserver.NewHandler(s.files, fileserver.Config{}).RoundTrip(r)
	must(s.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(s.t, err)
	return fmt.Sprint(response.StatusCode, " ", string(text))
}

func TestStoredRulesAreReturnedAsTheyApply(t *testing.T) {
	s := startPlain(t, newLayout(t, withXattrs))
	s.putAll("a")
	rules := "x<LifecycleConfiguration>" + rule("", afterOneDay) + "</LifecycleConfiguration><"
	origins := "x<CORSConfiguration><p:CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></p:CORSRule></CORSConfiguration><"
	wantLog(t, s.send("PUT", "/bucket?lifecycle", rules), "<Code>MalformedXML<")
	wantLog(t, s.send("PUT", "/bucket?cors", origins), "<Code>MalformedXML<")
	must(t, s.files.WriteLifecycle("bucket", call.Lifecycle{Document: []byte(rules), TransitionMinimum: "any"})) // as 0.23 has accepted them
	must(t, s.files.WriteSetting(requestFor(""), call.CORS, []byte(origins)))
	returned, err := s.GetBucketLifecycleConfiguration(s.ctx, &s3.GetBucketLifecycleConfigurationInput{Bucket: s.bucket})
	must(t, err)
	if len(returned.Rules) != 1 || aws.ToString(returned.Rules[0].ID) == "" {
		t.Errorf("the rules are %+v", returned.Rules)
	}
	if got := s.send("GET", "/bucket?cors", ""); !strings.HasSuffix(got, `/"><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>`) {
		t.Errorf("the CORS rules are %s", got)
	}
	s.files.guard = nil
	s.sweepAfter(pastAllOfThem)
	if stored, _ := os.ReadFile("bucket/" + lifecycleFile); string(stored) != rules || exists("bucket/a") {
		t.Errorf("the rule has not applied, or has become %s", stored)
	}
	must(t, os.WriteFile("bucket/"+lifecycleFile, []byte("<"), 0o600))
	wantLog(t, s.send("GET", "/bucket?lifecycle", ""), "<Code>InternalError<")
}

func TestDeletingRulesRemovesTheirFileAndNoLinkIsFollowed(t *testing.T) {
	s := startPlain(t, newLayout(t, withXattrs))
	s.setRules(rule("", afterOneDay))
	must(t, os.Rename("bucket/"+workDir, "elsewhere"))
	must(t, os.Symlink("../elsewhere", "bucket/"+workDir))
	if stored, _ := s.files.ReadLifecycle("bucket"); stored.Document != nil {
		t.Error("the rules are read through a link")
	}
	must(t, os.Remove("bucket/"+workDir))
	must(t, os.Rename("elsewhere", "bucket/"+workDir))
	wantLog(t, s.send("DELETE", "/bucket?lifecycle", ""), "204")
	if exists("bucket/" + lifecycleFile) {
		t.Error("the file remains")
	}
}

func TestDaysRemoveAMarkerThatHidesNothing(t *testing.T) {
	s := startVersioned(t, newLayout(t, withXattrs))
	s.clock.Advance(-100 * day) // the dates that a copy of an old directory has
	for _, key := range []string{"tmp/lone", "tmp/hiding", "other"} {
		id := s.put(key, "x", "")
		s.remove(key, "")
		if key != "tmp/hiding" {
			s.remove(key, id)
		}
	}
	s.setRules(rule("tmp/", afterOneDay))
	for _, step := range []time.Duration{100 * day, pastAllOfThem} {
		s.sweepAfter(step)
		if exists("bucket/tmp/lone") != (step != pastAllOfThem) || !exists("bucket/tmp/hiding") || !exists("bucket/other") {
			t.Errorf("after %v, the wrong markers remain", step)
		}
	}
}

func TestResponsesAnnounceTheDateAtWhichTheSweepDeletes(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	s := startPlain(t, dirs)
	s.clock.Advance(day)
	s.setRules(rule("tmp/", `<ID>a "b"/é</ID>`+afterOneDay), rule("far/", strings.Replace(afterOneDay, "1", "9999999", 1)))
	date := s.clock.Now().UTC().Truncate(day).Add(2 * day)
	announced := `expiry-date="` + date.Format(http.TimeFormat) + `", rule-id="a%20%22b%22%2F%C3%A9"`
	head := func(key, version string) string {
		out, err := s.HeadObject(s.ctx, &s3.HeadObjectInput{Bucket: s.bucket, Key: &key, VersionId: optional(version)})
		must(t, err)
		return aws.ToString(out.Expiration)
	}
	s.putAll("tmp/full/", "tmp/full/a")
	for key, want := range map[string]string{"tmp/a": announced, "kept": "", "far/a": "", "tmp/full/": ""} {
		put, err := s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: &key})
		must(t, err)
		got, err := s.GetObject(s.ctx, &s3.GetObjectInput{Bucket: s.bucket, Key: &key})
		must(t, err)
		got.Body.Close()
		if aws.ToString(put.Expiration) != want || aws.ToString(got.Expiration) != want || head(key, "") != want {
			t.Errorf("%s: PUT has %q, and HEAD %q", key, aws.ToString(put.Expiration), head(key, ""))
		}
	}
	s.stop()
	s = startWithClock(t, dirs)
	s.files.guard = nil
	s.clock.Set(date.Add(-time.Second))
	s.sweepAfter(0)
	if got := head("tmp/a", ""); got != announced {
		t.Errorf("after a restart, HEAD has %q", got)
	}
	s.sweepAfter(time.Second)
	s.want("tmp/a", "", "NoSuchKey")
	s.setVersioning("Enabled")
	old := s.put("tmp/a", "one", "")
	s.put("tmp/a", "two", "")
	if head("tmp/a", old) != "" || head("tmp/a", "") == "" {
		t.Error("not only the current version has an expiration")
	}
	s.send("DELETE", "/bucket?lifecycle", "")
	if got := head("tmp/a", ""); got != "" {
		t.Errorf("without rules, HEAD has %q", got)
	}
}

func TestADamagedFileCountsFromItsLastChange(t *testing.T) {
	s := startPlain(t, newLayout(t, withXattrs))
	s.putAll("a")
	before, err := os.Stat("bucket/a")
	must(t, err)
	for old := readChangeTime("bucket/a"); readChangeTime("bucket/a") == old || !time.Unix(new(readChangeTime("bucket/a")).Unix()).After(readCreation("bucket/a")); {
		must(t, os.Truncate("bucket/a", 1))
		must(t, os.Chtimes("bucket/a", time.Time{}, before.ModTime()))
	}
	f, err := s.files.loadFile(inBucket("a"))
	must(t, err)
	if since, err := f.readStart(time.Time{}); err != nil || !f.hasWrongSize || !since.Equal(time.Unix(new(readChangeTime("bucket/a")).Unix())) {
		t.Errorf("the age counts from %v: %v", since, err)
	}
}

func TestAFileWithoutACreationTimeCountsFromItsLastChange(t *testing.T) {
	const path = "/proc/self" // procfs reports no creation
	if _, err := os.Lstat(path); err != nil || !readCreation(path).IsZero() {
		t.Skip("no file without a creation time is known")
	}
	if since, err := readStart(path, time.Unix(1, 0), false); err != nil || since.Unix() <= 1 {
		t.Errorf("the age counts from %v: %v", since, err)
	}
}

func TestTheSweepSkipsFilesThatNoRequestCanName(t *testing.T) {
	s := startPlain(t, newLayout(t, withXattrs))
	if err := os.WriteFile("bucket/a\xff", nil, 0o600); err != nil {
		t.Skipf("the file system accepts only UTF-8: %v", err)
	}
	s.setRules(rule("", afterOneDay))
	if log := s.sweepAfter(pastAllOfThem); log != "" || !exists("bucket/a\xff") {
		t.Errorf("the log is %q", log)
	}
}
