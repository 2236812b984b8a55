package migrate

import (
	"archive/zip"
	"bytes"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/textfile/textfiletest"
)

func archive(t testing.TB, files map[string]string) []byte {
	t.Helper()
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for name, content := range files {
		w, err := z.Create("iam-assets/" + name + ".json")
		if err != nil {
			t.Fatal(err)
		}
		w.Write([]byte(content))
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestMinIOPolicies(t *testing.T) {
	for name, c := range map[string]struct{ in, want, err string }{
		"administration is dropped": {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["admin:*"]},{"Effect":"Allow","Action":["s3:GetObject","kms:Decrypt"],"Resource":["arn:aws:s3:::b/*"]}]}`,
			`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:GetObject","s3:GetObjectVersion"],"Resource":["arn:aws:s3:::b/*"]}]}`, ""},
		"nothing is left":                      {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["admin:*"]}]}`, "", ""},
		"everything is everything of S3":       {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"arn:aws:s3:::*"}]}`, `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]}`, ""},
		"no version is the newest":             {`{"Statement":[{"Effect":"Deny","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]}`, `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]}`, ""},
		"an element that there is none of":     {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"],"Surprise":1}]}`, "", "Surprise"},
		"a variable of MinIO's sessions":       {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::${jwt:sub}/*"]}]}`, "", "jwt:"},
		"a condition key of MinIO's sessions":  {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"],"Condition":{"StringEquals":{"ldap:groups":"x"}}}]}`, "", "ldap:"},
		"an operator that there is none of":    {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"],"Condition":{"StringIsh":{"aws:username":"x"}}}]}`, "", "StringIsh"},
		"an S3 statement without a resource":   {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"]}]}`, "", "Resource"},
		"an empty condition":                   {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"],"Condition":{}}]}`, `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]}`, ""},
		"a Deny of nothing but administration": {`{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":["admin:CreateUser"]},{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]}`, `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]}`, ""},
		"what is no object":                    {`7`, "", "document"},
		"what NotAction leaves over is of S3": {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","NotAction":["s3:DeleteObject"],"Resource":["arn:aws:s3:::*"]}]}`,
			`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","NotAction":["s3:DeleteObject","admin:*","doorward:*","iam:*","kms:*","sts:*","s3:DeleteObjectVersion"],"Resource":["arn:aws:s3:::*"]}]}`, ""},
		"a Deny on all of a bucket is one on the bucket": {`{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":["s3:*"],"Resource":["arn:aws:s3:::b/*","arn:aws:s3:::b/c/*","arn:aws:s3:::c*"]}]}`,
			`{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":["s3:*"],"Resource":["arn:aws:s3:::b/*","arn:aws:s3:::b/c/*","arn:aws:s3:::c*","arn:aws:s3:::b"]}]}`, ""},
		"an Allow on all but a bucket leaves the bucket out": {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"NotResource":["arn:aws:s3:::b/*"]}]}`,
			`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"NotResource":["arn:aws:s3:::b/*","arn:aws:s3:::b"]}]}`, ""},
		"a Deny is about every version": {`{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":["s3:GetObject","s3:Delete*"],"Resource":["arn:aws:s3:::*"]}]}`,
			`{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":["s3:GetObject","s3:Delete*","s3:GetObjectVersion"],"Resource":["arn:aws:s3:::*"]}]}`, ""},
		"the groups of the caller": {`{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":["s3:*"],"Resource":["arn:aws:s3:::*"],"Condition":{"ForAnyValue:StringEquals":{"aws:groups":"guests"}}}]}`, "", "aws:groups"},
		"the id of a user, which is the name": {`{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":["s3:*"],"Resource":["arn:aws:s3:::${aws:userid}"],"Condition":{"StringEquals":{"aws:userid":"ann"}}}]}`,
			`{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":["s3:*"],"Resource":["arn:aws:s3:::${aws:username}"],"Condition":{"StringEquals":{"aws:username":"ann"}}}]}`, ""},
		"an action of a service that is not there": {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3tables:GetTable"],"Resource":["arn:aws:s3:::*"]}]}`, `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3tables:GetTable"],"Resource":["arn:aws:s3:::*"]}]}`, ""},
	} {
		got, _, err := minioPolicy([]byte(c.in))
		if got != c.want || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s:\ngot  %s, %v\nwant %s, %s", name, got, err, c.want, c.err)
		}
	}
}

const open = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]}`

// TestNobodyGetsMore holds that who depends on something that is not imported is
// not imported either.
func TestNobodyGetsMore(t *testing.T) {
	closed := strings.Replace(open, "arn:aws:s3:::*", "arn:aws:s3:::${jwt:sub}", 1)
	r, err := MinIO(archive(t, map[string]string{
		"policies":       `{"open":` + open + `,"closed":` + strings.Replace(closed, "Allow", "Deny", 1) + `}`,
		"users":          `{"member":{"secretKey":"secret12","status":"enabled"},"own":{"secretKey":"secret12","status":"enabled"},"free":{"secretKey":"secret12","status":"enabled"}}`,
		"groups":         `{"barred":{"status":"enabled","members":["member"]},"off":{"status":"disabled","members":["free"]}}`,
		"user_mappings":  `{"own":{"policy":"open,closed"},"free":{"policy":"open"},"member":{"policy":"open"}}`,
		"group_mappings": `{"barred":{"policy":"closed"},"off":{"policy":"open"}}`,
		"svcaccts": `{"OWNSERVICE1":{"parent":"own","secretKey":"secret12","status":"on"},"EMBEDDED":{"parent":"free","secretKey":"secret12","status":"on","claims":{"sa-policy":"embedded-policy"},"sessionPolicy":null},
			"GOODSERVICE":{"parent":"free","secretKey":"secret12","status":"off","sessionPolicy":null,"expiration":"2030-01-02T03:04:05Z"}}`,
	}))
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, f := range r.Findings {
		if f.Unsupported {
			out = append(out, f.Kind+" "+f.Name)
		}
	}
	slices.Sort(out)
	want := []string{"group barred", "policy closed", "service account EMBEDDED", "service account OWNSERVICE1", "user member", "user own"}
	if !slices.Equal(out, want) {
		t.Errorf("not imported: %q\nwant %q", out, want)
	}
	if d := r.Document; len(d.Users) != 1 || d.Users[0].Name != "free" || len(d.Groups) != 1 ||
		!slices.Equal(d.Groups[0].Policies, []string{"open", "minio-disabled-group"}) || d.Policies[len(d.Policies)-1].Name != "minio-disabled-group" || len(d.ServiceAccounts) != 1 ||
		!d.ServiceAccounts[0].Disabled || d.ServiceAccounts[0].Expires != "2030-01-02T03:04:05Z" {
		t.Errorf("%+v", d)
	}
}

// TestAPartOfAnExportIsRefused leaves out what may deny something to a user.
func TestAPartOfAnExportIsRefused(t *testing.T) {
	whole := map[string]string{"users": `{"ann":{"secretKey":"secret12","status":"enabled"}}`}
	for _, name := range besideUsers {
		whole[name] = `{}`
	}
	if _, err := MinIO(archive(t, whole)); err != nil {
		t.Error(err)
	}
	for _, name := range besideUsers {
		part := maps.Clone(whole)
		delete(part, name)
		if _, err := MinIO(archive(t, part)); err == nil || !strings.Contains(err.Error(), name+".json") {
			t.Errorf("without %s: %v", name, err)
		}
	}
}

func TestErrorsHoldNoSecret(t *testing.T) {
	_, err := MinIO(archive(t, map[string]string{"users": `{"bob":{"secretKey":["topsecret"]}}`}))
	if err == nil || strings.Contains(err.Error(), "topsecret") {
		t.Errorf("%v", err)
	}
}

func FuzzMinIO(f *testing.F) {
	f.Add(archive(f, map[string]string{"policies": `{"p":` + open + `}`, "users": `{"u":{"secretKey":"s"}}`}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if r, err := MinIO(b); err == nil && r.Document.Format == "" {
			t.Error("a document without a format")
		}
	})
}

func FuzzMinIOPolicy(f *testing.F) {
	f.Add([]byte(open))
	f.Add([]byte(`{"Statement":[{"Effect":"Deny","Action":"*","Resource":"arn:aws:s3:::*","Condition":{"Bool":{"aws:SecureTransport":"false"}}}]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		out, _, err := minioPolicy(b)
		if err != nil || out == "" {
			return
		}
		if again, _, err := minioPolicy([]byte(out)); err != nil || again != out {
			t.Errorf("%s\nconverted again is\n%s, %v", out, again, err)
		}
	})
}

func FuzzAWS(f *testing.F) {
	f.Add([]byte(`{"Policies":[{"PolicyName":"p","Arn":"arn:aws:iam::123456789012:policy/p","PolicyVersionList":[{"Document":"%7B%7D","IsDefaultVersion":true}]}]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if r, err := AWS(b, iam.FirstAccount); err == nil && r.Document.Format == "" {
			t.Error("a document without a format")
		}
	})
}

func TestDetailsInEveryFormAreRead(t *testing.T) {
	const details = `{"UserDetailList": [{"UserName": "erin", "Path": "/", "Tags": [{"Key": "team", "Value": "Büro"}]}]}`
	for name, saved := range textfiletest.Forms(details) {
		got, err := AWS(saved, "000000000000")
		if err != nil || len(got.Document.Users) != 1 || got.Document.Users[0].Tags[0].Value != "Büro" {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
	if _, err := AWS([]byte(`{"version": 4, "terraform_version": "1.9.5", "resources": []}`), ""); err == nil || !strings.Contains(err.Error(), "Terraform state file") {
		t.Error(err)
	}
	if _, err := AWS([]byte("{\"UserDetailList\": [],\n}"), ""); err == nil || !strings.Contains(err.Error(), "line 1, column 22: there is a comma") {
		t.Errorf("a trailing comma: %v", err)
	}
}

// TestExportsInEveryFormAreRead, as PowerShell's > saves them and as editors do.
func TestExportsInEveryFormAreRead(t *testing.T) {
	for name, saved := range textfiletest.Forms("{\"user_id\": \"erin\", \"display_name\": \"Erin Büro\",\n \"keys\": [{\"user\": \"erin\", \"access_key\": \"ERINKEY00001\", \"secret_key\": \"erin-secret\"}]}\n") {
		got, err := Ceph(saved)
		if err != nil || len(got.Document.Users) != 1 || got.Document.Users[0].Tags[0].Value != "Erin Büro" || got.Document.Users[0].Keys[0].Secret != "erin-secret" {
			t.Errorf("Ceph, %s: %+v, %v", name, got, err)
		}
	}
	for name, saved := range textfiletest.Forms("{\"erin\": {\"secretKey\": \"erin-secret\",\n \"status\": \"disabled\"}}\n") {
		files := map[string]string{"users": string(saved)}
		for _, other := range besideUsers {
			files[other] = `{}`
		}
		got, err := MinIO(archive(t, files))
		if err != nil || len(got.Document.Users) != 1 || got.Document.Users[0].Secret != "erin-secret" || !got.Document.Users[0].Disabled {
			t.Errorf("MinIO, %s: %+v, %v", name, got, err)
		}
	}
}

// TestListsThatWereJoinedAreRefused: the first user of the second would get what the first list says of another.
func TestListsThatWereJoinedAreRefused(t *testing.T) {
	_, err := AWS([]byte("{\"UserDetailList\": [{\"UserName\": \"ann\"}],\n \"UserDetailList\": [{\"UserName\": \"bob\"}]}"), iam.FirstAccount)
	if err == nil || !strings.Contains(err.Error(), `line 2, column 2: "UserDetailList" appears twice`) {
		t.Errorf("AWS: %v", err)
	}
	_, err = Ceph([]byte(`{"user_id": "ann", "keys": [{"access_key": "A"}], "keys": [{"access_key": "B"}]}`))
	if err == nil || !strings.Contains(err.Error(), `"keys" appears twice`) {
		t.Errorf("Ceph: %v", err)
	}
}

func TestWhoAdministersMinIOIsToldWhatAdministersHere(t *testing.T) {
	r, err := MinIO(archive(t, map[string]string{
		"policies":       `{"consoleAdmin":{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["admin:*"]},{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]},"open":` + open + `}`,
		"users":          `{"boss":{"secretKey":"secret12","status":"enabled"},"app":{"secretKey":"secret12","status":"enabled"}}`,
		"user_mappings":  `{"boss":{"policy":"consoleAdmin"},"app":{"policy":"open"}}`,
		"group_mappings": `{}`, "groups": `{}`, "svcaccts": `{}`,
	}))
	if err != nil {
		t.Fatal(err)
	}
	told := map[string]bool{}
	for _, f := range r.Findings {
		if strings.Contains(f.Text, "consoleAdmin") && strings.Contains(f.Text, administrator) {
			told[f.Kind+" "+f.Name] = !f.Unsupported
		}
	}
	if !told["user boss"] || told["user app"] {
		t.Errorf("%+v", r.Findings)
	}
}

func TestADenyOfAdminActionsIsNoReasonToAttachAdministrator(t *testing.T) {
	r, err := MinIO(archive(t, map[string]string{
		"policies":       `{"reader":{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":["admin:CreateUser"]},{"Effect":"Allow","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::*"]}]}}`,
		"users":          `{"app":{"secretKey":"secret12","status":"enabled"}}`,
		"user_mappings":  `{"app":{"policy":"reader"}}`,
		"group_mappings": `{}`, "groups": `{}`, "svcaccts": `{}`,
	}))
	if err != nil || len(r.Document.Users) != 1 {
		t.Fatalf("%+v: %v", r, err)
	}
	for _, f := range r.Findings {
		if strings.Contains(f.Text, administrator) {
			t.Errorf("the import advises: %s", f.Text)
		}
	}
}

// TestPoliciesThatMinIOTakesAreTidied has forms that MinIO and RustFS store and AWS refuses.
func TestPoliciesThatMinIOTakesAreTidied(t *testing.T) {
	const rest = `"Effect":"Allow","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::photos/*"]}`
	const plain = `{"Version":"2012-10-17","Statement":[{` + rest + `]}`
	for name, c := range map[string]struct{ in, want string }{
		"an empty ID":         {`{"ID":"","Version":"2012-10-17","Statement":[{` + rest + `]}`, plain},
		"an empty NotAction":  {`{"Version":"2012-10-17","Statement":[{"NotAction":[],` + rest + `]}`, plain},
		"a Sid with a hyphen": {`{"Version":"2012-10-17","Statement":[{"Sid":"read - all",` + rest + `]}`, strings.Replace(plain, `{"Effect`, `{"Sid":"readall","Effect`, 1)},
		"a Sid that comes twice": {`{"Version":"2012-10-17","Statement":[{"Sid":"a",` + rest + `,{"Sid":"a",` + rest + `]}`,
			`{"Version":"2012-10-17","Statement":[{"Sid":"a",` + rest + `,{` + rest + `]}`},
		"administration without a resource": {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["admin:*"]}]}`,
			`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["admin:*"],"Resource":["*"]}]}`},
		"no resource for S3":         {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"]}]}`, ""},
		"a Deny of no action":        {`{"Version":"2012-10-17","Statement":[{"Effect":"Deny","NotAction":[],"Resource":["*"]}]}`, ""},
		"something that is not read": {`{"Version":"2012-10-17","Statement":[{"Effct":"Deny",` + rest + `]}`, ""},
		"valid, in its own order":    {`{"Statement":[{` + rest + `],"Version":"2012-10-17"}`, ""},
	} {
		if c.want == "" {
			c.want = c.in
		}
		if got := Tidy(c.in); got != c.want {
			t.Errorf("%s:\n%s\nwant\n%s", name, got, c.want)
		}
	}
	out, notes, err := minioPolicy([]byte(`{"Version":"2012-10-17","Statement":[{"Sid":"read - all",` + rest + `]}`))
	if err != nil || len(notes) != 2 || !strings.Contains(notes[1], "(Sid)") || !strings.Contains(out, `"Sid":"readall"`) {
		t.Errorf("imported as %s with %q: %v", out, notes, err)
	}
}

// TestOtherPartitionsOfAWS imports an account of AWS GovCloud, whose ARNs are others than here, and one with AWS's own policy
// that forces multi-factor authentication.
func TestOtherPartitionsOfAWS(t *testing.T) {
	const details = `{"UserDetailList":[{"UserName":"gina","Path":"/","Arn":"arn:aws-us-gov:iam::111122223333:user/gina","GroupList":[],
			"AttachedManagedPolicies":[{"PolicyName":"Keep","PolicyArn":"arn:aws-us-gov:iam::111122223333:policy/Keep"},{"PolicyName":"Theirs","PolicyArn":"arn:aws-us-gov:iam::aws:policy/Theirs"}],
			"PermissionsBoundary":{"PermissionsBoundaryArn":"arn:aws-us-gov:iam::111122223333:policy/Keep"}}],
		"RoleDetailList":[{"RoleName":"r","Path":"/","Arn":"arn:aws-us-gov:iam::111122223333:role/r","AssumeRolePolicyDocument":
			{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws-us-gov:iam::111122223333:user/gina"},"Action":"sts:AssumeRole"}]}}],
		"Policies":[{"PolicyName":"Keep","Path":"/","Arn":"arn:aws-us-gov:iam::111122223333:policy/Keep","PolicyVersionList":[{"VersionId":"v1","IsDefaultVersion":true,
			"Document":{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":"s3:DeleteObject","Resource":"arn:aws-us-gov:s3:::photos/*"},
				{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{"BoolIfExists":{"aws:MultiFactorAuthPresent":"false"}}}]}}]},
			{"PolicyName":"Theirs","Path":"/","Arn":"arn:aws-us-gov:iam::aws:policy/Theirs","PolicyVersionList":[{"VersionId":"v1","IsDefaultVersion":true,
			"Document":"%7B%22Version%22%3A%222012-10-17%22%2C%22Statement%22%3A%5B%7B%22Effect%22%3A%22Allow%22%2C%22Action%22%3A%22s3%3AGetObject%22%2C%22Resource%22%3A%22arn%3Aaws-us-gov%3As3%3A%3A%3Aa%2F%2A%22%7D%5D%7D"}]}]}`
	r, err := AWS([]byte(details), "000000000000")
	if err != nil {
		t.Fatal(err)
	}
	d := r.Document
	if len(d.Users) != 1 || len(d.Roles) != 1 || len(d.Policies) != 2 {
		t.Fatalf("%+v", r)
	}
	if u := d.Users[0]; !slices.Equal(u.Policies, []string{"Keep", "Theirs"}) || u.Boundary != "Keep" {
		t.Errorf("gina has %q and the boundary %q", u.Policies, u.Boundary)
	}
	for _, text := range []string{string(d.Policies[0].Document), string(d.Policies[1].Document), string(d.Roles[0].Trust)} {
		if strings.Contains(text, "aws-us-gov") || !strings.Contains(text, "arn:aws:") {
			t.Errorf("imported as %s", text)
		}
	}
	said := 0
	for _, f := range r.Findings {
		if strings.Contains(f.Text, "ARNs that begin with arn:aws-us-gov:") || f.Name == "Keep" && strings.Contains(f.Text, "a Deny has a condition on aws:MultiFactorAuthPresent") {
			said++
		}
	}
	if said != 4 {
		t.Errorf("the plan does not say what is changed, and that everybody is denied: %+v", r.Findings)
	}
}

// TestWhoComesFromMinIOMayListBuckets: MinIO shows users those that they may use without the right to list them. A Deny stays one, and
// who may do nothing gets nothing.
func TestWhoComesFromMinIOMayListBuckets(t *testing.T) {
	const own = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::up/*"]}]}`
	r, err := MinIO(archive(t, map[string]string{
		"policies":       `{"up":` + own + `}`,
		"users":          `{"ann":{"secretKey":"secret12"},"bob":{"secretKey":"secret12"},"eva":{"secretKey":"secret12"}}`,
		"groups":         `{"staff":{"members":["bob"]}}`,
		"user_mappings":  `{"ann":{"policy":"up"}}`,
		"group_mappings": `{"staff":{"policy":"up"}}`,
		"svcaccts":       `{"APPKEY":{"parent":"ann","secretKey":"secret12","status":"on","sessionPolicy":` + own + `},"FREEKEY":{"parent":"ann","secretKey":"secret12","status":"on"}}`,
	}))
	if err != nil {
		t.Fatal(err)
	}
	for _, u := range r.Document.Users {
		if lists := len(u.Inline) == 1 && strings.Contains(string(u.Inline[0].Document), `["s3:ListAllMyBuckets"],"Resource":["*"]`); lists != (u.Name != "eva") {
			t.Errorf("%s has the inline policies %+v", u.Name, u.Inline)
		}
	}
	for _, s := range r.Document.ServiceAccounts {
		if strings.Contains(string(s.Policy), "s3:ListAllMyBuckets") != (s.ID == "APPKEY") || s.ID == "APPKEY" && !strings.Contains(string(s.Policy), "arn:aws:s3:::up/*") {
			t.Errorf("the service account %s has the policy %s", s.ID, s.Policy)
		}
	}
	if !slices.ContainsFunc(r.Findings, func(f Finding) bool { return strings.Contains(f.Text, "can still list buckets") && !f.Unsupported }) {
		t.Errorf("the plan does not say so: %+v", r.Findings)
	}
}
