package console

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestLifecycleRulesAreSetAndShownAsSentences(t *testing.T) {
	tier.Long(t, tier.Console)
	const (
		transition = "X-Amz-Transition-Default-Minimum-Object-Size"
		uploads    = `<Rule><ID>uploads</ID><Status>Disabled</Status><Filter><Prefix>a&amp;b</Prefix></Filter>` +
			`<AbortIncompleteMultipartUpload><DaysAfterInitiation>2</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule>`
	)
	s := startBuiltIn(t)
	s.object(t, "PUT", "scratch", "", "")
	s.send(t, "PUT", "scratch", "?lifecycle=", "<LifecycleConfiguration>"+uploads+"</LifecycleConfiguration>", transition, "varies_by_storage_class")
	wantStored := func(rules int, part string) {
		t.Helper()
		response, stored := s.send(t, "GET", "scratch", "?lifecycle=", "")
		if strings.Count(stored, "<Rule>") != rules || !strings.Contains(stored, part) || response.Header.Get(transition) != "varies_by_storage_class" {
			t.Errorf("want %d rules with %s, got %s and %v", rules, part, stored, response.Header)
		}
	}
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.visit("#/buckets/scratch/settings")
	b.see("Abort unfinished uploads whose path starts with a&b after 2 days.")
	for _, days := range []string{"7", "30"} {
		b.press("Delete old files")
		b.see("The rule also applies to existing files.")
		b.see("Versioning is off: this cannot be undone.")
		b.fill("Folder", "tmp")
		b.fill("Days", days)
		b.see("Delete files in tmp/ after " + days + " days.")
		b.review("lifecycle")
		b.press("Save")
		b.gone("The rule also applies to existing files.")
		b.see("Delete files in tmp/ after " + days + " days.")
		wantStored(2, "<Prefix>tmp/</Prefix></Filter><Expiration><Days>"+days+"<")
	}
	b.press("Delete old versions")
	b.fill("Days", "90")
	b.press("Save")
	b.gone("The rule also applies to existing files.")
	b.see("Permanently delete old versions in the whole bucket 90 days after their replacement.")
	b.inRow("Delete files in tmp/", "Delete")
	b.press("Delete")
	b.gone("Delete files in tmp/")
	wantStored(2, "<NoncurrentDays>90<")

	s.send(t, "DELETE", "scratch", "?lifecycle=", "")
	b.inRow("Abort unfinished uploads", "Delete")
	b.press("Delete")
	b.see("Another user changed this after you opened it.")
}

func TestLifecycleRulesThatTheConsoleCannotShowStay(t *testing.T) {
	tier.Long(t, tier.Console)
	const tagged = `<Rule><ID>tagged</ID><Status>Enabled</Status><Filter><Tag><Key>kind</Key><Value>scratch</Value></Tag></Filter>` +
		`<Expiration><Days>1</Days></Expiration></Rule>`
	var mu sync.Mutex
	stored := "<LifecycleConfiguration>" + tagged + "</LifecycleConfiguration>"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		w.Header().Set("Server", "MinIO")
		if body, _ := io.ReadAll(r.Body); r.URL.Query().Has("lifecycle") && r.Method == http.MethodPut {
			stored = string(body)
		} else if r.URL.Query().Has("lifecycle") {
			io.WriteString(w, stored)
		} else {
			io.WriteString(w, "<Empty/>")
		}
	}))
	t.Cleanup(server.Close)
	s := before(t, server.URL)
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.visit("#/buckets/photos/settings")
	b.see("The console cannot show the rule tagged.")
	b.press("Delete old files")
	b.fill("Days", "30")
	b.press("Save")
	b.see("The lifecycle rule is saved.")
	mu.Lock()
	defer mu.Unlock()
	if !strings.Contains(stored, tagged) || !strings.Contains(stored, "<Days>30<") {
		t.Errorf("the rules are %s", stored)
	}
}
