package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestAnInterruptedCommandReportsItsProgress(t *testing.T) {
	t.Parallel()
	results := map[string]string{
		"DeleteUserPolicy grant-read@photos": "", "GetPolicy ": "", "GetPolicyVersion ": "", "DeletePolicyVersion ": "",
		"ListPolicyVersions ": "<Versions><member><VersionId>v1</VersionId></member></Versions>",
	}
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Amzn-RequestId", "1")
		action := r.FormValue("Action")
		if result, succeeds := results[action+" "+r.FormValue("PolicyName")]; succeeds {
			fmt.Fprintf(w, "<%[1]sResponse><%[1]sResult>%[2]s</%[1]sResult></%[1]sResponse>", action, result)
			return
		}
		w.WriteHeader(http.StatusForbidden)
		io.WriteString(w, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>Denied.</Message></Error></ErrorResponse>")
	}))
	defer node.Close()
	env := map[string]string{"AWS_ACCESS_KEY_ID": "AKIAEXAMPLE", "AWS_SECRET_ACCESS_KEY": "secret", "HOME": t.TempDir()}
	for command, want := range map[string]string{
		"user revoke alice --bucket photos --access read,write":              "read is revoked, but not write",
		"policy delete --with-versions arn:aws:iam::000000000000:policy/old": "without its previous versions v1",
	} {
		var message strings.Builder
		code := Main(t.Context(), Process{
			Args: strings.Fields("--endpoint " + node.URL + " " + command), Out: io.Discard, Err: &message, Getenv: func(name string) string { return env[name] },
		})
		if code == 0 || !strings.Contains(message.String(), want) {
			t.Errorf("%s: exit code %d: %s", command, code, &message)
		}
	}
}
