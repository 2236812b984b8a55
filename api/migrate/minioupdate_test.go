package migrate

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
)

// documentOf returns a policy with the statements, in which @ is the prefix of a bucket's ARN.
func documentOf(statements ...string) string {
	return `{"Version":"2012-10-17","Statement":[` + strings.ReplaceAll(strings.Join(statements, ","), "@", "arn:aws:s3:::") + `]}`
}

func statementOf(effect, action, resource string) string {
	return `{"Effect":"` + effect + `","Action":"` + action + `","Resource":"` + resource + `"}`
}

func withCondition(statement, condition string) string {
	return strings.TrimSuffix(statement, "}") + `,"Condition":{` + condition + `}}`
}

var (
	allowsAll    = statementOf("Allow", "s3:*", "@b/*")
	allowsMore   = statementOf("Allow", "s3:PutObject", "@c/*")
	deniesDelete = statementOf("Deny", "s3:DeleteObject", "@b/*")
	deniesPurge  = statementOf("Deny", "s3:DeleteObjectVersion", "@b/*")
)

const (
	deniesKeys = `{"Effect":"Deny","Action":["admin:CreateServiceAccount"]}`
	fromOffice = `"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}`
	fromHome   = `"IpAddress":{"aws:SourceIp":"192.168.0.0/16"}`
)

func TestADenyOnServiceAccountsIsImported(t *testing.T) {
	deny := `{"Effect":"Deny","Action":["doorward:CreateServiceAccount"],"Resource":["*"]}`
	for name, row := range map[string]struct{ in, want, note string }{
		"the action":             {deniesKeys, deny, "statement 1 now denies doorward:CreateServiceAccount"},
		"a pattern":              {`{"Effect":"Deny","Action":["admin:ServerInfo","admin:*"],"Condition":{}}`, deny, "now denies"},
		"a condition":            {withCondition(deniesKeys, fromOffice), withCondition(deny, fromOffice), "now denies"},
		"an ignored resource":    {statementOf("Deny", "admin:Create*", "@${jwt:sub}"), deny, "now denies"},
		"a key of MinIO":         {withCondition(deniesKeys, `"NumericGreaterThan":{"svc:DurationSeconds":"60"}`), "", "statement 1 no longer denies creating service accounts, because it uses the caller attribute svc:"},
		"an Allow":               {`{"Effect":"Allow","Action":["admin:*"]}`, "", "dropped"},
		"another action":         {`{"Effect":"Deny","Action":["admin:CreateUser"]}`, "", "dropped"},
		"a pattern for anything": {statementOf("Deny", "*", "@b"), `{"Effect":"Deny","Action":["s3:*"],"Resource":["@b"]}`, "limited to S3"},
	} {
		if row.want != "" {
			row.want = documentOf(row.want)
		}
		got, notes, err := minioPolicy([]byte(documentOf(row.in)))
		if err != nil || got != row.want || !strings.Contains(strings.Join(notes, "; "), row.note) {
			t.Errorf("%s: %s, %q, %v", name, got, notes, err)
		}
	}
	if got, _, err := convertMinIOPolicy([]byte(documentOf(deniesKeys)), policy.Session); got != "" || err != nil {
		t.Errorf("the policy of a service account: %s, %v", got, err)
	}
}

func TestUnchangedFilesAreRecognized(t *testing.T) {
	// MinIO exports lists in any order, and rewrites the values of conditions.
	current, _, err := minioPolicy([]byte(documentOf(deniesKeys, allowsAll, `{"Effect":"Deny","Action":["s3:PutObject","s3:DeleteObject"],"Resource":["@c/*","@b/*"],`+
		`"Condition":{"Bool":{"aws:SecureTransport":["false"]},"NotIpAddress":{"aws:SourceIp":["10.0.0.0/8","192.0.2.1/32"]}}}`)))
	if err != nil {
		t.Fatal(err)
	}
	file := documentOf(deniesKeys, allowsAll, allowsAll, `{"Sid":"no - changes","Effect":"Deny","Action":["s3:DeleteObject","s3:PutObject"],"Resource":["@b/*","@c/*"],`+
		`"Condition":{"NotIpAddress":{"aws:SourceIp":["192.0.2.1","10.1.2.3/8"]},"Bool":{"aws:SecureTransport":false}}}`)
	if !IsUnchanged(current, file, policy.Identity) {
		t.Errorf("not recognized:\n%s\n%s", file, current)
	}
	for name, edit := range map[string][2]string{
		"an action":         {"s3:PutObject", "s3:GetObject"},
		"a resource":        {"c/*", "d/*"},
		"an effect":         {"Allow", "Deny"},
		"a negation":        {`"Action":"s3:*"`, `"NotAction":"s3:*"`},
		"an operator":       {"NotIpAddress", "IpAddress"},
		"a network":         {"/8", "/9"},
		"an address":        {"192.0.2.1", "192.0.2.2"},
		"no Deny on keys":   {deniesKeys + ",", ""},
		"a Deny on IAM":     {deniesKeys, deniesKeys + "," + statementOf("Deny", "iam:CreateAccessKey", "*")},
		"a Deny on roles":   {deniesKeys, deniesKeys + "," + statementOf("Deny", "sts:AssumeRole", "*")},
		"a Deny on exports": {deniesKeys, deniesKeys + "," + statementOf("Deny", "doorward:Export", "*")},
		"a text too large":  {"no - changes", strings.Repeat("x", maxMinIOPolicy)},
	} {
		if IsUnchanged(current, strings.Replace(file, edit[0], edit[1], 1), policy.Identity) {
			t.Errorf("%s is not a change", name)
		}
	}
	if IsUnchanged(documentOf(statementOf("Deny", "*", "*")), "no policy", policy.Identity) {
		t.Error("a text without a conversion is not a change")
	}
	own := documentOf(statementOf("Allow", "s3:PutObject", "@b/*"))
	if !IsUnchanged(addListBuckets(own), own, policy.Session) {
		t.Error("the policy of a service account is not recognized")
	}
}

func TestOmittedRestrictionsAreFound(t *testing.T) {
	allowsOthers := `{"Effect":"Allow","NotAction":"s3:DeleteObject","Resource":"@b/*"}`
	allowsElsewhere := `{"Effect":"Allow","Action":"s3:*","NotResource":"@b/*"}`
	deniesElsewhere := `{"Effect":"Deny","Action":"s3:DeleteObject","NotResource":"@b/*"}`
	deniesHome := statementOf("Deny", "s3:PutObject", "@b/${aws:username}/*")
	deniesByID := statementOf("Deny", "s3:PutObject", "@b/${aws:userid}/*")
	for name, row := range map[string]struct{ imported, text, names string }{
		"the versions in a Deny":       {deniesDelete, documentOf(deniesDelete, allowsMore), "s3:DeleteObjectVersion"},
		"an Allow is named too":        {deniesDelete, documentOf(deniesDelete, allowsAll), `"arn:aws:s3:::b"`},
		"the bucket in a Deny":         {statementOf("Deny", "s3:*", "@b/*"), documentOf(statementOf("Deny", "s3:*", "@b/*"), allowsMore), `"arn:aws:s3:::b"`},
		"a narrower resource":          {deniesDelete, documentOf(statementOf("Deny", "s3:DeleteObject", "@b/2026/*")), "s3:DeleteObjectVersion"},
		"a wider resource":             {deniesDelete, documentOf(statementOf("Deny", "s3:DeleteObject", "@b*/*")), "s3:DeleteObjectVersion"},
		"another condition":            {withCondition(deniesDelete, fromOffice), documentOf(withCondition(deniesDelete, fromHome)), "s3:DeleteObjectVersion"},
		"versions only in some cases":  {deniesDelete, documentOf(deniesDelete, withCondition(deniesPurge, fromHome)), "s3:DeleteObjectVersion"},
		"the versions in a NotAction":  {allowsOthers, documentOf(allowsOthers, allowsMore), "s3:DeleteObjectVersion"},
		"the bucket in a NotResource":  {allowsElsewhere, documentOf(allowsElsewhere, allowsMore), `"arn:aws:s3:::b"`},
		"a Deny with NotResource":      {deniesElsewhere, documentOf(deniesElsewhere, allowsMore), "s3:DeleteObjectVersion"},
		"the Deny on service accounts": {deniesKeys, Tidy(documentOf(deniesKeys, allowsMore)), createServiceAccount},
		"the limit to S3":              {statementOf("Allow", "*", "*"), documentOf(statementOf("Allow", "*", "*"), deniesHome), `"s3:*"`},
		"the name of the user":         {deniesByID, documentOf(deniesByID, allowsMore), "${aws:username}"},
		"the version of the language":  {deniesHome, strings.Replace(documentOf(deniesHome, allowsMore), `"Version":"2012-10-17",`, "", 1), "${aws:username}"},
		"a Statement that is no list":  {deniesDelete + "," + allowsAll, strings.NewReplacer("[", "", "]", "").Replace(documentOf(deniesDelete)), "s3:DeleteObjectVersion"},

		"the Deny is removed":                {deniesDelete, documentOf(allowsAll), ""},
		"the Deny moves to another bucket":   {deniesDelete, documentOf(statementOf("Deny", "s3:DeleteObject", "@c/*")), ""},
		"the Deny is new":                    {allowsAll, documentOf(allowsAll, deniesDelete), ""},
		"only an Allow loses additions":      {allowsAll, documentOf(allowsAll, allowsMore), ""},
		"another statement has the versions": {deniesDelete, documentOf(deniesDelete, deniesPurge, allowsAll), ""},
		"a pattern has the versions":         {withCondition(deniesDelete, fromHome), documentOf(withCondition(deniesDelete, fromHome), statementOf("Deny", "s3:*Version", "@*")), ""},
		"the same condition has them":        {withCondition(deniesDelete, fromHome), documentOf(withCondition(deniesDelete, fromHome), withCondition(deniesPurge, fromHome)), ""},
		"an Allow for Doorward":              {allowsAll, documentOf(allowsAll, statementOf("Allow", createServiceAccount, "*")), ""},
		"nothing about S3":                   {statementOf("Deny", "s3:*", "*"), documentOf(statementOf("Allow", "iam:GetUser", "*")), ""},
	} {
		current := convertUpdate(documentOf(row.imported), policy.Identity)
		if _, err := policy.Parse([]byte(row.text), policy.Identity); err != nil || current == "" {
			t.Fatalf("%s: %q, %v", name, current, err)
		}
		got := FindOmissions(current, row.text, policy.Identity)
		if (got == nil) != (row.names == "") || !strings.Contains(strings.Join(got, ","), row.names) || strings.Contains(strings.Join(got, ","), ":::c/*") {
			t.Errorf("%s: %q", name, got)
		}
	}
	if got := FindOmissions(documentOf(deniesDelete), documentOf(deniesDelete, allowsMore), policy.Identity); got != nil {
		t.Errorf("a restriction that was removed deliberately: %q", got)
	}
}

// FuzzMinIOUpdate checks that a conversion omits nothing, so that the remedy in the error message works.
func FuzzMinIOUpdate(f *testing.F) {
	f.Add(documentOf(allowsAll, deniesDelete, deniesKeys))
	f.Add(documentOf(`{"Effect":"Allow","NotAction":"s3:DeleteObject","NotResource":"@*-logs/*","Condition":{` + fromHome + `}}`))
	f.Fuzz(func(t *testing.T, text string) {
		for _, kind := range []policy.Kind{policy.Identity, policy.Session} {
			current := convertUpdate(text, kind)
			if current == "" || len(text) > maxMinIOPolicy {
				continue
			}
			if !IsUnchanged(current, text, kind) && !doorwardActions.MatchString(text) {
				t.Errorf("%s is a change of %s", text, current)
			}
			if got := FindOmissions(current, current, kind); got != nil {
				t.Errorf("%s omits %q", current, got)
			}
		}
	})
}
