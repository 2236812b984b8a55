package console

import (
	"encoding/csv"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// wantListed waits until the page's tables contain the wanted texts, and then checks that they contain no unwanted text.
func (b *browser) wantListed(wanted []string, unwanted ...string) {
	b.Helper()
	text := b.run(`const wanted = %s, text = () => [...document.querySelectorAll("main tbody")].map((rows) => rows.innerText).join("\n");
		await patiently("rows with " + wanted, () => loaded() && wanted.every((one) => text().includes(one)));
		return text()`, wanted).(string)
	for _, one := range unwanted {
		if strings.Contains(text, one) {
			b.Errorf("the list has %s:\n%s", one, text)
		}
	}
}

// exportedColumn returns one column of the page's export.
func (b *browser) exportedColumn(name string) (cells []string) {
	b.Helper()
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(b.exported(), "\ufeff"))).ReadAll()
	if err != nil || !slices.Contains(rows[0], name) {
		b.Fatalf("the export has no column %s: %v, %v", name, rows, err)
	}
	for _, row := range rows[1:] {
		cells = append(cells, row[slices.Index(rows[0], name)])
	}
	return cells
}

// TestListsAndChecksAgreeWithTheGateway has users with whole, folder, expiring, unused and only public access.
func TestListsAndChecksAgreeWithTheGateway(t *testing.T) {
	tier.Long(t, tier.Console)
	users := []string{"whole", "folder", "temporary", "outsider"}
	s, b := startDocs(t, users...)
	s.doorward(t, "activity", "enable")
	s.putFiles(t, "data", "")
	waitForLog(t, s, s)
	s.putFiles(t, "other", "", "other/x", "x", "docs/report.pdf", "r", "docs/q1-report.pdf", "q")
	s.grantRead(t, "whole", "docs")
	s.grantRead(t, "whole", "other")
	s.grantRead(t, "folder", "docs", "--prefix", "hr/")
	s.grantRead(t, "temporary", "docs", "--prefix", "it/", "--expires", "3d")
	s.grantRead(t, "outsider", "other")
	s.doorward(t, "user", "attach", "outsider", "self-service")
	s.asUser("outsider").doorward(t, "link", "create", "s3://other/x")
	s.send(t, "PUT", "docs", "?policy", `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::docs/pub/*"}]}`)
	s.asUser("whole").wantStatus(t, http.StatusOK, "docs/hr/a")

	b.part("the review tells buckets apart", func(t *testing.T) {
		b.visit("#/review")
		b.fill("Show", "ending")
		b.wantListed([]string{"temporary"}, "whole", "folder")
		b.fill("Show", "idle")
		b.fill("Search by name", "whole")
		b.wantListed([]string{"other", "Not since it was granted"}, "docs")
		b.review("review-unused")
		for want, args := range map[string][]string{
			`grant-read@other +never +not in 90 days`: {"review"}, `grant-read@other +1 +s3:GetObject .* whole`: {"policy", "unused"},
		} {
			if out := s.doorward(t, args...); !regexp.MustCompile(want).MatchString(out) {
				t.Errorf("doorward %s lacks %s:\n%s", args, want, out)
			}
		}
	})
	b.part("a public folder hides no reader", func(t *testing.T) {
		b.visit("#/buckets/docs/access")
		b.wantListed([]string{"Anyone", "whole", "folder", "temporary"}, "outsider", "Anyone with a link")
		b.review("access-public")
		if listed := s.doorward(t, "access", "s3://docs"); strings.Contains(listed, "link") {
			t.Errorf("a link into another bucket is listed:\n%s", listed)
		}
		for folder, key := range map[string]string{"hr": "docs/hr/a", "it": "docs/it/c"} {
			b.fill("Folder", folder)
			b.run(`const at = await field("Folder"); await patiently("a slash", () => at.value.endsWith("/") && loaded())`)
			exported := b.exportedColumn("Who")
			for _, name := range users {
				response, _ := s.asUser(name).send(t, "GET", key, "", "")
				if slices.Contains(exported, name) != (response.StatusCode == http.StatusOK) {
					t.Errorf("%s gets %s for %s, and the export has %v", name, response.Status, key, exported)
				}
			}
		}
	})
	b.part("checks of buckets and folders", func(t *testing.T) {
		for _, c := range []struct{ user, action, resource, verdict, key, query string }{
			{"folder", "s3:ListBucket", "docs/hr/", "folder can list docs/hr/", "docs", "?list-type=2&prefix=hr%2F&delimiter=%2F"},
			{"folder", "s3:ListBucket", "docs/it/", "folder cannot list docs/it/", "docs", "?list-type=2&prefix=it%2F&delimiter=%2F"},
			{"whole", "s3:GetObject", "docs", "whole can download all files in docs/", "docs/it/c", ""},
			{"folder", "s3:GetObject", "docs", "folder can download some files in docs/", "docs/hr/a", ""},
			{"folder", "s3:GetObject", "docs/it/", "folder can download no file in docs/it/", "docs/it/c", ""},
		} {
			b.visit("#/access/one-request/user/" + c.user + "/" + c.action + "/" + strings.ReplaceAll(c.resource, "/", "%2F"))
			b.see(c.verdict)
			response, _ := s.asUser(c.user).send(t, "GET", c.key, c.query, "")
			if isDenied := regexp.MustCompile(`cannot|no file`).MatchString(c.verdict); isDenied != (response.StatusCode == http.StatusForbidden) {
				t.Errorf("the console says %q, and the gateway %s", c.verdict, response.Status)
			}
		}
		b.photographAll("check-folder")
	})
	b.part("a search finds names that contain the text", func(*testing.T) {
		b.openFolder("docs", "")
		b.fill("File name prefix", "report")
		b.see("q1-report.pdf")
	})
	b.part("the log of requests is filtered by prefix and user", func(t *testing.T) {
		b.visit("#/s3-requests")
		b.fill("Bucket or bucket/prefix", "docs/it/")
		b.fill("User name", "outsider")
		b.fill("Request type", "denied")
		b.reload()
		b.wantListed([]string{"outsider", "docs/it/c"}, "folder", "docs/hr/a")
		b.review("requests-filtered")
		if keys := b.exportedColumn("Access key"); !slices.Equal(keys, []string{"outsider"}) {
			t.Errorf("the export has the access keys %v", keys)
		}
	})
}

func TestChangesNameAccountsAndUndoWholeRequests(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	physics := s.tenant(t, "physics")
	physics.doorward(t, "user", "create", "carol")
	s.tenant(t, "chemistry").doorward(t, "user", "create", "dan")
	s.doorward(t, "account", "delete", "chemistry", "--cascade", "--yes")
	s.doorward(t, "user", "create", "ted")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")

	for _, search := range []string{"deleted", "chemistry"} {
		b.visit("#/changes?search=" + search)
		b.wantListed([]string{"deleted account chemistry"}, "user ted")
	}
	b.visit("#/changes?search=ted")
	b.wantListed([]string{"created user ted"})
	b.visit("#/changes")
	b.wantListed([]string{"created user carol in physics"})
	b.photographAll("changes-tenants")
	if rows := b.run(`return [...document.querySelectorAll("tbody tr")].filter((row) => /account (physics|chemistry)/.test(row.innerText)).map((row) => row.innerText.includes("Undo")).join()`); rows != "true,false,false" {
		t.Errorf("the deletion and the two creations offer Undo: %s", rows)
	}
	b.inRow("deleted account chemistry", "Undo")
	b.press("Undo")
	b.see("Change undone.")
	s.doorward(t, "user", "show", "dan", "--account", "chemistry")
	b.run(`click([...document.querySelectorAll("tbody tr")].find((row) => row.innerText.includes("carol in physics")).querySelector("td > button"))`)
	b.see("Acting as operator")
	b.inRow("created user carol", "Undo")
}
