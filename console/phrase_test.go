package console

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/s3"
)

// wordingModules are the modules that word the two logs.
const wordingModules = "amounts.js words.js settinglabels.js tense.js effects.js calleffects.js phrase.js operations.js"

// applyInNode returns the results of a JavaScript function of wordingModules for some inputs.
func applyInNode[T any](t *testing.T, function string, inputs []T) (results []string) {
	t.Helper()
	text, err := json.Marshal(inputs)
	if err != nil {
		t.Fatal(err)
	}
	out := inNode(t, wordingModules, `console.log(JSON.stringify(`+string(text)+`.map((input) => (`+function+`)(input))));`)
	if err := json.Unmarshal(out, &results); err != nil || len(results) != len(inputs) {
		t.Fatalf("%v: %s", err, out)
	}
	return results
}

// wantWordings checks that a JavaScript function returns the key of each row for its value.
func wantWordings[T any](t *testing.T, function string, rows map[string]T) {
	t.Helper()
	wanted := slices.Sorted(maps.Keys(rows))
	var inputs []T
	for _, want := range wanted {
		inputs = append(inputs, rows[want])
	}
	for i, got := range applyInNode(t, function, inputs) {
		if got != wanted[i] {
			t.Errorf("%q, want %q", got, wanted[i])
		}
	}
}

// isSentence reports whether a wording starts with a verb in the past tense, and has no identifier or missing value.
func isSentence(text string) bool {
	startsWithVerb := regexp.MustCompile(`^([a-z-]+ed|read|set|sent|undid|froze|unfroze|withdrew)\b`).MatchString(text)
	return startsWithVerb && !regexp.MustCompile(`undefined|NaN|_|[{}]| $`).MatchString(text)
}

func TestCallsAreWordedInTheUsersTerms(t *testing.T) {
	t.Parallel()
	type record struct {
		Action     string            `json:"action"`
		Parameters map[string]string `json:"parameters,omitempty"`
	}
	wantWordings(t, `(call) => describeEntry({ call: { ...call, outcome: "ok" } }).text`, map[string]record{
		"created user anna":                                {"CreateUser", map[string]string{"UserName": "anna"}},
		"attached policy readonly to user anna":            {"AttachUserPolicy", map[string]string{"UserName": "anna", "PolicyArn": "arn:aws:iam::aws:policy/readonly"}},
		"saved policy inbox of group staff":                {"PutGroupPolicy", map[string]string{"GroupName": "staff", "PolicyName": "inbox"}},
		"removed user anna from group staff":               {"RemoveUserFromGroup", map[string]string{"GroupName": "staff", "UserName": "anna"}},
		"deleted access key AKIA1 of user anna":            {"DeleteAccessKey", map[string]string{"UserName": "anna", "AccessKeyId": "AKIA1"}},
		"created bucket photos":                            {"CreateBucket", map[string]string{"Bucket": "photos"}},
		"changed account physics":                          {"PATCH /v1/accounts/{account}", map[string]string{"Account": "physics"}},
		"assigned bucket logs to account physics":          {"PUT /v1/buckets/{name}", map[string]string{"Bucket": "logs", "account": "physics"}},
		"listed users":                                     {"ListUsers", nil},
		"created user bob":                                 {"POST /v1/users", map[string]string{"name": "bob", "grants": "[]"}},
		"created user lena with permission to read photos": {"POST /v1/users", map[string]string{"name": "lena", "grants": `[{"access":["read"],"bucket":"photos","expires":null,"prefix":""}]`}},
		"allowed mateo to download invoices/a.csv": {"PutUserPolicy", map[string]string{"UserName": "mateo", "PolicyName": "allowed-2026-12-23-f448258f",
			"PolicyDocument": `{"Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::invoices/a.csv"}]}`}},
		"disabled user anna":                                  {"PATCH /v1/users/{name}", map[string]string{"UserName": "anna", "status": "Inactive"}},
		"changed the POSIX IDs of user anna":                  {"PATCH /v1/users/{name}", map[string]string{"UserName": "anna", "posix": "null"}},
		"shared photos/2026/a.pdf":                            {"POST /v1/links", map[string]string{"resource": "s3://photos/2026/a.pdf", "seconds": "604800"}},
		"allowed ida to read and upload to photos":            {"POST /v1/grants", map[string]string{"user": "ida", "bucket": "photos", "access": `["read","write"]`}},
		"revoked the permission of ida to access photos":      {"DELETE /v1/grants", map[string]string{"user": "ida", "bucket": "photos"}},
		"allowed ida to read photos/2026/":                    {"PutUserPolicy", map[string]string{"UserName": "ida", "PolicyName": "grant-read@photos+2026+"}},
		"set the storage quota of account physics to 2.00 TB": {"PATCH /v1/accounts/{account}", map[string]string{"Account": "physics", "limits": `{"storage_bytes":2000000000000}`}},
		"requested permission to upload to photos/2026/":      {"POST /v1/access-requests", map[string]string{"resource": "s3://photos/2026/", "access": `["write"]`}},
		"approved an access request":                          {"POST /v1/access-requests/{id}/approve", map[string]string{"Id": "k3"}},
		"undid a change":                                      {"POST /v1/undo", map[string]string{"changes": `["7","9"]`}},
		"ran a dry run to undo a change":                      {"POST /v1/undo", map[string]string{"changes": `["7"]`, "dry_run": "true"}},
		"restored a record from a backup":                     {"POST /v1/cluster/restore", map[string]string{"of": "user/anna"}},
		"set the secret key of user anna":                     {"PUT /v1/users/{name}/secret-key", map[string]string{"UserName": "anna"}},
		"changed access key AKIA1 of user anna":               {"PATCH /v1/users/{name}/access-keys/{key}", map[string]string{"UserName": "anna", "AccessKeyId": "AKIA1"}},
		"deleted policy reports":                              {"DELETE /v1/policies/{name}", map[string]string{"PolicyName": "reports"}},
		"replaced the secret of service account AKIA2":        {"POST /v1/service-accounts/{key}/rotate", map[string]string{"AccessKeyId": "AKIA2"}},
		"revoked the sessions of user anna":                   {"POST /v1/sessions/revoke", map[string]string{"user": "anna"}},
		"created access key of user anna":                     {"POST /v1/users/{name}/access-keys", map[string]string{"UserName": "anna"}},
		"removed node n2":                                     {"POST /v1/cluster/members/{id}/remove", map[string]string{"Id": "n2"}},
		"assumed role deploy":                                 {"AssumeRole", map[string]string{"RoleArn": "arn:aws:iam::000000000000:role/deploy"}},
		"started a session":                                   {"AssumeRole", map[string]string{"RoleSessionName": "console"}},
		"called NewerAction":                                  {"NewerAction", nil},
		"read user anna":                                      {"GET /v1/users/{name}", map[string]string{"UserName": "anna"}},
		"created user anna by SCIM":                           {"SCIM POST /Users", map[string]string{"userName": "anna"}},
		"called add-user of the MinIO admin API":              {"POST /minio/admin/v3/add-user", nil},
	})
	wantWordings(t, `(call) => describeEntry({ call: { ...call, outcome: "AccessDenied" } }).text`, map[string]record{
		"tried to create user anna": {"CreateUser", map[string]string{"UserName": "anna"}},
		"tried to list users":       {"ListUsers", nil},
	})
}

func TestEveryCallHasAWording(t *testing.T) {
	t.Parallel()
	actions := slices.Concat(
		findInSource(t, "../api/v1/*.go", `\("((?:GET|POST|PUT|PATCH|DELETE) /v1/[^"]+)"`),
		findInSource(t, "../api/action.go", `\b(?:reads|writes)\("(\w+)"`),
		findInSource(t, "../api/bucket/bucket.go", `"(\w+)": +\{(?:true|false), `),
	)
	const both = `(action) => findPhrase({ action }) + "\n" + toInfinitive(findPhrase({ action }) || "")`
	for i, texts := range applyInNode(t, both, actions) {
		past, infinitive, _ := strings.Cut(texts, "\n")
		if !isSentence(past) {
			t.Errorf("calleffects.js and phrase.js have no wording for %s: %q", actions[i], past)
		} else if isPastTense(infinitive) {
			t.Errorf("tense.js has no infinitive for %q", past)
		}
	}
}

var isPastTense = regexp.MustCompile(`^\S+ed\b`).MatchString

// findInSource returns the first group of each match in some Go files.
func findInSource(t *testing.T, glob, pattern string) (found []string) {
	t.Helper()
	paths, err := filepath.Glob(glob)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(source, -1) {
			found = append(found, string(match[1]))
		}
	}
	if len(found) == 0 {
		t.Fatalf("%s has no match for %s", glob, pattern)
	}
	return found
}

func TestAChangeIsWordedByItsMainEffect(t *testing.T) {
	t.Parallel()
	type change struct {
		Action  string   `json:"action"`
		Effects []effect `json:"effects"`
	}
	grant := func(access string) effect {
		return effect{"of": "user/ida", "change": "added", "what": "inline policy", "name": "grant-" + access + "@photos"}
	}
	key := effect{"of": "user/ida", "change": "added", "what": "access key", "name": "AKIA1"}
	user := effect{"of": "user/ida", "change": "added"}
	bucket := effect{"of": "bucket/photos", "change": "removed"}
	wantWordings(t, `(change) => Object.values(describeEntry({ change })).filter(Boolean).join(" | ")`, map[string]change{
		"allowed ida to read and upload to photos":                                {"POST /v1/grants", []effect{grant("write"), grant("read")}},
		"created user ida with permission to read photos | with 1 related change": {"POST /v1/users", []effect{key, user, grant("read")}},
		"imported identities | created user ida, with 1 related change":           {"POST /v1/import", []effect{user, key}},
		"created account 1 | with 1 related change":                               {"POST /v1/accounts", []effect{{"of": "account/1", "change": "added", "what": "access key"}}},
		"deleted bucket photos":                                                   {"DeleteBucket", []effect{bucket}},
		"undid a change | removed the registration of bucket photos":              {"POST /v1/undo", []effect{bucket}},
	})
}

func TestRequestsAreWordedInTheUsersTerms(t *testing.T) {
	t.Parallel()
	wantWordings(t, "describeRequest", map[string]map[string]any{
		"uploaded":               {"operation": "PutObject", "status": 200},
		"deleted":                {"operation": "DeleteObjects", "status": 200},
		"tried to delete":        {"operation": "DeleteObjects", "status": 200, "code": "AccessDenied"},
		"tried to download":      {"operation": "GetObject", "status": 404},
		"read for a copy":        {"operation": "CopyObject", "status": 200},
		"created a copy":         {"operation": "CopyObject", "status": 200, "copy_source": "photos/a.jpg"},
		"changed the versioning": {"operation": "PutBucketVersioning", "status": 200},
		"read":                   {"method": "GET", "status": 200},
	})
}

func TestEveryS3OperationHasAWording(t *testing.T) {
	t.Parallel()
	var names []string
	for operation := s3.Operation(1); operation.Name() != ""; operation++ {
		names = append(names, operation.Name())
	}
	if !slices.Contains(names, "ListParts") {
		t.Fatalf("the operations are %q", names)
	}
	for i, text := range applyInNode(t, "findOperationWording", names) {
		if !isSentence(text) {
			t.Errorf("operations.js has no wording for %s: %q", names[i], text)
		}
	}
}

func TestADateInAnotherYearHasItsYear(t *testing.T) {
	t.Parallel()
	out := inNode(t, wordingModules, `Date.now = () => Date.parse("2026-12-20T12:00:00Z");
		const until = (days) => findPhrase({ action: "POST /v1/links", time: "2026-12-20T12:00:00Z", parameters: { resource: "s3://a/", seconds: days * 86400 } });
		console.log(/2026/.test(until(1)), /2027/.test(until(365)));`)
	if string(out) != "false true\n" {
		t.Errorf("this year and the next have their year: %s", out)
	}
}

func TestADenialNamesThePolicyThatLacksAnAllow(t *testing.T) {
	t.Parallel()
	wantWordings(t, `(text) => reason({ reason: text, principal: "anna" })`, map[string]string{
		"No policy allowed this.":                             "no identity policy allows",
		"The session policy did not allow this.":              "no session policy allows",
		"The permissions boundary did not allow this.":        "no boundary policy allows",
		"A service control policy did not allow this.":        "no service-control policy allows",
		"The bucket policy did not allow this.":               "no resource policy allows",
		"The service account's policy did not allow this.":    "no policy of the service account allows",
		"The policies of the key's owner did not allow this.": "no identity policy of the user allows",
	})
}
