package cli

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

// TestEmptyArgumentIsNotTreatedAsOmitted has variables that are not set where an argument or flag names whose, narrows what is given,
// or names where.
func TestEmptyArgumentIsNotTreatedAsOmitted(t *testing.T) {
	t.Parallel()
	asked := 0
	store := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked++ }))
	defer store.Close()
	environment := map[string]string{"DOORWARD_ENDPOINT": store.URL, "AWS_ACCESS_KEY_ID": "AKIAEXAMPLE000000001", "AWS_SECRET_ACCESS_KEY": "secret"}
	for _, command := range []string{
		"user delete ann --account=", "user attach ann arn:aws:iam::aws:policy/readwrite --expires=", "group add staff ann --expires=", "access-key create ann --expires=",
		"user grant ann --bucket photos --access read --prefix=", "service-account create --policy=", "service-account create --bucket=", "service-account create --user=",
		"sts assume-role --role=", "sts assume-role --policy=", "whoami --endpoint=", "whoami --profile=",
		"user create ann --secret-key-file=", "creds --access-key= --secret-key-file secret", "session revoke --user ann --issued-before=",
		"review --decided=", "account create physics --id=", "service-account create --access=", "explain --user ann --action s3:GetObject --expect denied --resource=",
		"oidc sign-in http://127.0.0.1 --client-id console --client-secret-file=",
		"access-key create ''", "access-key list ''", "policy unused ''", "cluster remove ''", "cluster authority remove ''", "bucket assign photos ''",
	} {
		var messages strings.Builder
		args := strings.Fields(command)
		if last := len(args) - 1; args[last] == "''" {
			args[last] = ""
		}
		code := Main(t.Context(), Process{Args: args, In: os.Stdin, Out: &messages, Err: &messages, Getenv: func(name string) string { return environment[name] }})
		if code != exitLocal || asked > 0 || !strings.Contains(messages.String(), "is empty") {
			t.Errorf("%s: exit code %d after %d requests: %s", command, code, asked, messages.String())
		}
		asked = 0
	}
}
