package migrate

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz/policy"
)

// drawMinIOFile draws a policy file for MinIO from everything that a conversion changes.
func drawMinIOFile(t *rapid.T) string {
	some := func(entries ...string) oneOrMany {
		return rapid.SliceOfN(rapid.SampledFrom(entries), 1, 3).Draw(t, "entries")
	}
	var statements []string
	for range rapid.IntRange(1, 4).Draw(t, "statements") {
		st := statement{
			Sid:       some("", "a", "a b")[0],
			Effect:    some("Allow", "Deny")[0],
			Condition: json.RawMessage(some("", "{}", "{"+fromOffice+"}", `{"StringEquals":{"aws:userid":["żaneta","<**>"]}}`)[0]),
			Action: some("*", "s3:*", "s3:Get*", "s3:*Object", "s3:GetObject", "s3:GetObjectVersion", "s3:DeleteObject", "s3:PutObjectTagging",
				"s3:ListBucket", "s3:ListBucketVersions", "s3:ListAllMyBuckets", "admin:*", "admin:CreateServiceAccount", "kms:Status"),
			Resource: some("*", "**", "@*", "@*/*", "@b", "@b/*", "@*-logs/*", "@team-*/*", "@b/${aws:userid}/*", "@b/Büro/*", "@b/写真😀/*"),
		}
		if rapid.Bool().Draw(t, "NotAction") {
			st.Action, st.NotAction = nil, st.Action
		}
		if rapid.Bool().Draw(t, "NotResource") {
			st.Resource, st.NotResource = nil, st.Resource
		}
		text, err := json.Marshal(st)
		if err != nil {
			t.Fatal(err)
		}
		statements = append(statements, string(text))
	}
	return documentOf(statements...)
}

func TestASecondConversionChangesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		file := drawMinIOFile(t)
		for _, kind := range []policy.Kind{policy.Identity, policy.Session} {
			once, _, err := ConvertMinIO([]byte(file), kind)
			if err == errNothing {
				continue
			}
			if err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			indented, err := json.MarshalIndent(json.RawMessage(once), "", "  ")
			if err != nil {
				t.Fatal(err)
			}
			if twice, _, err := ConvertMinIO(indented, kind); err != nil || twice != once {
				t.Fatalf("%s\nbecomes\n%s, %v", once, twice, err)
			}
		}
	})
}

func TestAConversionKeepsTheStatementsThatItHasAdded(t *testing.T) {
	for name, in := range map[string]string{
		"the Deny on service accounts": withCondition(deniesKeys, fromOffice),
		"the actions on buckets":       withCondition(statementOf("Allow", "s3:ListBucket", "@*-logs/*"), fromOffice),
		"the rest of a NotAction":      `{"Effect":"Allow","NotAction":"s3:ListBucketVersions","Resource":"@*-logs/*"}`,
	} {
		once, _, _ := ConvertMinIO([]byte(documentOf(in)), policy.Identity)
		if twice, _, err := ConvertMinIO([]byte(once), policy.Identity); err != nil || twice != once {
			t.Errorf("%s: %s\nbecomes\n%s, %v", name, once, twice, err)
		}
	}
}

func TestAConversionIsWhatTheImportStores(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		file := drawMinIOFile(rt)
		r, err := MinIO(archive(t, map[string]string{
			"policies": `{"p":` + file + `}`, "users": `{"ann":{"secretKey":"secret12"}}`, "groups": `{}`, "user_mappings": `{}`, "group_mappings": `{}`,
			"svcaccts": `{"APPKEY":{"parent":"ann","secretKey":"secret12","sessionPolicy":` + file + `}}`,
		}))
		if err != nil {
			rt.Fatal(err)
		}
		stored := map[policy.Kind]string{}
		for _, p := range r.Document.Policies {
			stored[policy.Identity] = string(p.Document)
		}
		for _, s := range r.Document.ServiceAccounts {
			stored[policy.Session] = string(s.Policy)
		}
		for _, kind := range []policy.Kind{policy.Identity, policy.Session} {
			if got, _, err := ConvertMinIO([]byte(file), kind); got != stored[kind] || (got == "") != (err != nil) {
				rt.Fatalf("%s\nbecomes %s, %v\nbut the import stores %s", file, got, err, stored[kind])
			}
		}
	})
}

func TestAConversionFailsRatherThanDropAnActionOfDoorward(t *testing.T) {
	for name, row := range map[string]struct{ in, err string }{
		"an Allow on IAM":              {statementOf("Allow", "iam:GetUser", "*"), "statement 2 has the action iam:GetUser"},
		"a Deny on IAM in capitals":    {statementOf("Deny", "IAM:*", "*"), "IAM:*"},
		"an Allow on service accounts": {statementOf("Allow", createServiceAccount, "*"), createServiceAccount},
		"a Deny for one user":          {statementOf("Deny", createServiceAccount, "arn:aws:iam::*:user/ann"), createServiceAccount},
		"a Deny with a second action":  {`{"Effect":"Deny","Action":["doorward:CreateServiceAccount","doorward:Export"],"Resource":"*"}`, "doorward:"},
		"a Deny on roles beside S3":    {`{"Effect":"Deny","Action":["s3:PutObject","sts:AssumeRole"],"Resource":"*"}`, "sts:AssumeRole"},
		"MinIO's Deny on STS":          {`{"Effect":"Deny","Action":["sts:AssumeRoleWithWebIdentity"]}`, "sts:AssumeRoleWithWebIdentity"},
		"a Deny on the rest of IAM":    {`{"Effect":"Deny","NotAction":["iam:ChangePassword"],"Resource":"*"}`, "iam:ChangePassword"},
		"a Deny on all but IAM":        {`{"Effect":"Deny","NotAction":["iam:*"],"Resource":"*"}`, "iam:*"},
		"a repeated element":           {`{"Effect":"Deny","Action":"iam:*","Action":"s3:*","Resource":"*"}`, "Action"},
		"an Allow on STS":              {`{"Effect":"Allow","Action":["sts:AssumeRoleWithWebIdentity"]}`, ""},
		"a Deny on administration":     {`{"Effect":"Deny","Action":["admin:*","kms:*"]}`, ""},
		"a folder named iam:":          {statementOf("Deny", "s3:*", "@b/iam:/*"), ""},
	} {
		for _, kind := range []policy.Kind{policy.Identity, policy.Session} {
			file := []byte(documentOf(allowsAll, row.in))
			got, _, err := ConvertMinIO(file, kind)
			if (err == nil) != (row.err == "") || err != nil && (got != "" || !strings.Contains(err.Error(), row.err)) {
				t.Errorf("%s: %s, %v", name, got, err)
			}
			if imported, _, err := convertMinIOPolicy(file, kind); imported == "" {
				t.Errorf("%s: the import fails too: %v", name, err)
			}
		}
	}
}

func TestAConversionReportsNoPositionInItsOwnOutput(t *testing.T) {
	_, _, err := ConvertMinIO([]byte("\n\n"+documentOf(statementOf("ALLOW", "s3:*", "@b"))), policy.Identity)
	if err == nil || !strings.Contains(err.Error(), `"ALLOW"`) || strings.Contains(err.Error(), "line 1") {
		t.Error(err)
	}
}

// An empty policy would give a service account every permission of its user.
func TestAConversionDropsThePrincipal(t *testing.T) {
	const file = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow",%s"Action":["s3:PutObject"],"Resource":["arn:aws:s3:::photos/*"]}]}`
	want, _, _ := ConvertMinIO(fmt.Appendf(nil, file, ""), policy.Identity)
	got, notes, err := ConvertMinIO(fmt.Appendf(nil, file, `"Principal":{"AWS":["*"]},`), policy.Identity)
	if err != nil || got != want || !strings.Contains(strings.Join(notes, ""), "the Principal of statement 1 is dropped") {
		t.Errorf("got %s, %q, %v; want %s", got, notes, err, want)
	}
}

func TestAnEmptyConversionIsAnError(t *testing.T) {
	for _, file := range []string{`{}`, `null`, documentOf(), documentOf(`{"Effect":"Allow","Action":["admin:Prometheus"]}`)} {
		for _, kind := range []policy.Kind{policy.Identity, policy.Session} {
			if got, _, err := ConvertMinIO([]byte(file), kind); got != "" || err == nil {
				t.Errorf("%s: %s, %v", file, got, err)
			}
		}
	}
}

func FuzzConvertMinIO(f *testing.F) {
	f.Add(documentOf(allowsAll, deniesDelete, deniesKeys, statementOf("Allow", "s3:*", "@*-logs/*")))
	f.Add(documentOf(`{"Effect":"Allow","NotAction":"s3:DeleteObject","Resource":["**","@b/zdjęcia/*"]}`))
	f.Fuzz(func(t *testing.T, text string) {
		for _, kind := range []policy.Kind{policy.Identity, policy.Session} {
			once, _, err := ConvertMinIO([]byte(text), kind)
			if err != nil {
				continue
			}
			if _, err := policy.Parse([]byte(once), kind); err != nil {
				t.Errorf("%s is invalid: %v", once, err)
			}
			if twice, _, err := ConvertMinIO([]byte(once), kind); err != nil || twice != once {
				t.Errorf("%s\nbecomes\n%s, %v", once, twice, err)
			}
		}
	})
}

func TestTheImportReadsWhatMinIOExports(t *testing.T) {
	for name, row := range map[string]struct{ in, want string }{
		"every resource":          {statementOf("Allow", "s3:PutObject", "**"), `"Resource":["*"]`},
		"no resource":             {`{"Effect":"Deny","Action":"s3:PutObject","NotResource":["**","**"]}`, `"NotResource":["*","*"]`},
		"two stars in a key":      {statementOf("Allow", "s3:PutObject", "@b/**"), `:::b/**"`},
		"two stars in a value":    {withCondition(allowsMore, `"StringEquals":{"aws:UserAgent":["**"]}`), `["**"]`},
		"a Polish folder":         {statementOf("Allow", "s3:PutObject", "@b/zdjęcia/*"), `:::b/zdj\u0119cia/*"`},
		"an emoji in a condition": {withCondition(allowsMore, `"StringLike":{"s3:prefix":["😀/*"]}`), `["\ud83d\ude00/*"]`},
	} {
		for _, kind := range []policy.Kind{policy.Identity, policy.Session} {
			if got, _, err := convertMinIOPolicy([]byte(documentOf(row.in)), kind); err != nil || !strings.Contains(got, row.want) {
				t.Errorf("%s: %s, %v", name, got, err)
			}
		}
	}
}

var readsEverywhere = `{"Effect":"Allow","Action":["s3:GetObject","s3:GetBucketLocation"],"Resource":["@*"]}`

func TestRestrictedBuiltinNamesAreRecognized(t *testing.T) {
	everything := statementOf("Allow", "s3:*", "@*")
	for name, row := range map[string]struct {
		policy, statements string
		want               bool
	}{
		"the default readonly":      {"readonly", readsEverywhere, false},
		"the default readwrite":     {"readwrite", everything, false},
		"the default writeonly":     {"writeonly", statementOf("Allow", "s3:PutObject", "@*"), false},
		"every resource":            {"readwrite", statementOf("Allow", "*", "**"), false},
		"every object":              {"writeonly", statementOf("Allow", "s3:Put*", "@*/*"), false},
		"two statements":            {"readonly", statementOf("Allow", "s3:GetObject", "@*") + "," + statementOf("Allow", "s3:GetBucket*", "@*"), false},
		"more in one bucket":        {"readonly", readsEverywhere + "," + allowsMore, false},
		"all but an unrelated call": {"writeonly", `{"Effect":"Allow","NotAction":"s3:DeleteObject","Resource":"@*"}`, false},
		"one bucket":                {"readwrite", allowsAll, true},
		"one folder in each bucket": {"writeonly", statementOf("Allow", "s3:PutObject", "@*/inbox/*"), true},
		"all but one bucket":        {"readwrite", `{"Effect":"Allow","Action":"s3:*","NotResource":"@b/*"}`, true},
		"fewer actions":             {"readonly", statementOf("Allow", "s3:GetObject", "@*"), true},
		"all but one action":        {"readwrite", `{"Effect":"Allow","NotAction":"s3:DeleteObject","Resource":"@*"}`, true},
		"writes in one bucket":      {"readwrite", readsEverywhere + "," + allowsAll, true},
		"a Deny":                    {"readwrite", everything + "," + deniesDelete, true},
		"a Deny on new keys":        {"readwrite", everything + "," + deniesKeys, true},
		"a condition":               {"readwrite", withCondition(everything, fromOffice), true},
	} {
		document, _, err := minioPolicy([]byte(documentOf(row.statements)))
		if err != nil || IsRestricted(row.policy, document) != row.want {
			t.Errorf("%s: restricted is not %v: %s, %v", name, row.want, document, err)
		}
	}
}

func TestARedefinedBuiltinPolicyIsImportedWithoutHolders(t *testing.T) {
	for name, row := range map[string]struct {
		statements, holders          string
		isImported, warns, isBlocked bool
	}{
		"MinIO's default":            {statements: readsEverywhere},
		"a later default":            {statements: readsEverywhere + `,{"Effect":"Deny","Action":["admin:CreateUser"]}`},
		"one bucket":                 {statements: allowsAll, isImported: true},
		"only administration":        {statements: `{"Effect":"Allow","Action":["admin:*"]}`, warns: true},
		"a variable of MinIO":        {statements: statementOf("Allow", "s3:*", "@${jwt:sub}"), warns: true},
		"the variable with a holder": {statements: statementOf("Allow", "s3:*", "@${jwt:sub}"), holders: `"ann":{"policy":"readonly"}`, warns: true, isBlocked: true},
	} {
		r, err := MinIO(archive(t, map[string]string{"policies": `{"readonly":` + documentOf(row.statements) + `}`, "user_mappings": `{` + row.holders + `}`}))
		if err != nil {
			t.Fatal(err)
		}
		isImported := len(r.Document.Policies) == 1 && r.Document.Policies[0].Name == "minio-readonly"
		warns := slices.ContainsFunc(r.Findings, func(f Finding) bool { return strings.Contains(f.Text, "built-in policy for every bucket") })
		isBlocked := slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Unsupported })
		if isImported != row.isImported || warns != row.warns || isBlocked != row.isBlocked {
			t.Errorf("%s: %+v", name, r)
		}
	}
}
