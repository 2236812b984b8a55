package console

import (
	"crypto/md5"
	"encoding/base64"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// deleteObjects sends one request for several keys of the bucket docs, and returns how many were denied.
func (s store) deleteObjects(t *testing.T, keys ...string) (denied int) {
	t.Helper()
	body := "<Delete><Object><Key>" + strings.Join(keys, "</Key></Object><Object><Key>") + "</Key></Object></Delete>"
	sum := md5.Sum([]byte(body))
	_, text := s.send(t, "POST", "docs", "?delete=", body, "Content-MD5", base64.StdEncoding.EncodeToString(sum[:]))
	return strings.Count(text, "<Code>AccessDenied</Code>")
}

// TestADraftAllowsWhatItsDialogShows repeats each request afterwards, and those that the dialog has left out.
func TestADraftAllowsWhatItsDialogShows(t *testing.T) {
	s, b := startDocs(t, "max", "pia", "vic", "nel", "tag", "lot", "rul", "ver")
	allowThis := func(user string) {
		b.visit("#/refused?search=user/" + user)
		b.press("Allow this")
	}
	b.part("every file of one request", func(t *testing.T) {
		max, keys := s.asUser("max"), []string{"bat/", "bat/1", "bat/2", "bat/3"}
		s.putFiles(t, "docs/bat/", "", "docs/bat/1", "1", "docs/bat/2", "2", "docs/bat/3", "3", "docs/bat/4", "4")
		max.deleteObjects(t, keys...)
		id := regexp.MustCompile(`[0-9a-f]{16}`).FindString(s.doorward(t, "denied", "--user", "max"))
		if out := s.doorward(t, "denied", "--allow", id); !strings.Contains(out, ":::docs/bat/3") {
			t.Errorf("the command drafts %s", out)
		}
		allowThis("max")
		b.see("Only these 4 files")
		b.see("docs/bat/3")
		b.review("allow-batch")
		b.press("Allow")
		b.see("max tried to delete 4 files in docs/bat/")
		b.see("Allowed now")
		wait.Until(t, "the request is allowed", func() bool { return max.deleteObjects(t, keys...) == 0 })
		max.wantResponses(t, http.StatusForbidden, "DELETE docs/bat/4")
		s.wantFiles(t, "docs/bat/3", absent, "docs/bat/4", "4")
	})
	b.part("a file is left out", func(t *testing.T) {
		pia := s.asUser("pia")
		pia.wantStatus(t, http.StatusForbidden, "docs/hr/a", "docs/hr/b", "docs/it/c", "docs/pub/d")
		allowThis("pia")
		b.check("docs/hr/a")
		b.see("pia will be able to download docs/pub/d, docs/it/c and docs/hr/b,")
		b.press("Allow")
		pia.wantStatus(t, http.StatusOK, "docs/hr/b", "docs/it/c", "docs/pub/d")
		pia.wantStatus(t, http.StatusForbidden, "docs/hr/a")
	})
	b.part("an upload with tags and a legal hold", func(t *testing.T) {
		upload := func(headers ...string) int {
			response, _ := s.asUser("tag").send(t, "PUT", "docs/t", "", "t", append(headers, "X-Amz-Tagging", "a=b")...)
			return response.StatusCode
		}
		hold := []string{"X-Amz-Object-Lock-Legal-Hold", "ON"}
		upload(hold...)
		allowThis("tag")
		b.see("tag will be able to upload docs/t, and to tag uploads of docs/t,")
		b.see("s3:PutObjectLegalHold")
		b.press("Allow")
		b.gone("Allowed now")
		wait.Until(t, "the upload with tags is allowed", func() bool { return upload() == http.StatusOK })
		if status := upload(hold...); status != http.StatusForbidden {
			t.Errorf("the upload with a legal hold has the status %d", status)
		}
		const tags = "<Tagging><TagSet></TagSet></Tagging>"
		if response, _ := s.asUser("tag").send(t, "PUT", "docs/t", "?tagging=", tags); response.StatusCode != http.StatusForbidden {
			t.Errorf("a change of the tags has the status %d", response.StatusCode)
		}
	})
	s.object(t, "PUT", "docs", "?versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	b.part("one version", func(t *testing.T) {
		var ids []string
		for _, content := range []string{"old", "new"} {
			response, _ := s.send(t, "PUT", "docs/v", "", content)
			ids = append(ids, response.Header.Get("X-Amz-Version-Id"))
		}
		vic := s.asUser("vic")
		vic.wantResponses(t, http.StatusForbidden, "DELETE docs/v?versionId="+ids[0])
		allowThis("vic")
		b.see("vic will be able to delete version " + ids[0] + " of docs/v,")
		b.check("The whole bucket docs")
		b.see("every version, including the current one")
		b.check("Only v")
		b.press("Allow")
		vic.wantResponses(t, http.StatusNoContent, "DELETE docs/v?versionId="+ids[0])
		vic.wantResponses(t, http.StatusForbidden, "DELETE docs/v?versionId="+ids[1])
		s.wantFiles(t, "docs/v", "new")
	})
	b.part("one of several versions is left out", func(t *testing.T) {
		ver := s.asUser("ver")
		var ids []string
		for _, content := range []string{"old", "new"} {
			response, _ := s.send(t, "PUT", "docs/w", "", content)
			ids = append(ids, response.Header.Get("X-Amz-Version-Id"))
			ver.wantResponses(t, http.StatusForbidden, "DELETE docs/w?versionId="+ids[len(ids)-1])
		}
		allowThis("ver")
		b.see("can be the current one")
		b.press("Allow")
		b.see("Choose a scope.")
		b.check("Only w")
		b.check("version " + ids[1] + " of docs/w")
		b.press("Allow")
		ver.wantResponses(t, http.StatusNoContent, "DELETE docs/w?versionId="+ids[0])
		ver.wantResponses(t, http.StatusForbidden, "DELETE docs/w?versionId="+ids[1])
		s.wantFiles(t, "docs/w", "new")
	})
	b.part("no scope is chosen for the version null or an incomplete record", func(t *testing.T) {
		s.asUser("nel").wantResponses(t, http.StatusForbidden, "DELETE docs/hr/a?versionId=null")
		s.asUser("lot").deleteObjects(t, "a", "b&#9;c")
		for user, warning := range map[string]string{"nel": "every version, including the current one", "lot": "The record is incomplete"} {
			allowThis(user)
			b.see(warning)
			b.press("Allow")
			b.see("Choose a scope.")
			b.press("Cancel")
			if out := s.doorward(t, "user", "show", user); strings.Contains(out, "allowed-") {
				t.Errorf("%s has: %s", user, out)
			}
		}
	})
	b.part("a denied lifecycle rule", func(t *testing.T) {
		tier.Long(t, tier.Console)
		s.addUser(t, "ops", `{"Effect":"Allow","Action":"s3:PutLifecycleConfiguration","Resource":"*"}`)
		wait.Until(t, "the rule is denied for its deletions", func() bool {
			_, text := s.asUser("ops").send(t, "PUT", "docs", "?lifecycle=", lifecycleOf(expiringRule("r", "hr/", "3", "")))
			return strings.Contains(text, "s3:DeleteObject")
		})
		b.visit("#/refused?search=user/ops")
		b.see("ops tried to save a lifecycle rule, which needs s3:DeleteObject")
	})
	b.part("a run of requests is one row across pages", func(t *testing.T) {
		tier.Long(t, tier.Console)
		s.asUser("rul").wantResponses(t, http.StatusForbidden, numbered("PUT docs/%d", 1100)...)
		b.visit("#/refused?search=user/rul")
		b.press("Allow this")
		b.see("would be too large")
		b.press("Cancel")
		b.see("rul tried to upload 1,100 files")
	})
}
