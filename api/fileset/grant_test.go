package fileset

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz/policy"
)

func TestAGrantThatMayNotBeMeantIsRejected(t *testing.T) {
	for grants, want := range map[string]string{
		`{bucket: runs, access: [read], expires: 30d}`: "user ann: grants: expires \"30d\" is not an absolute time",
		`{bucket: runs, access: [read], expires: }`:    "not empty",
		`{bucket: runs, access: [read], prefix: }`:     "not empty",
		`{bucket: runs, access: [read], prefix: ""}`:   "not empty",
		`{bucket: runs, access: [read], prefix: 42}`:   "quotation marks",
		`{bucket: runs, access: [read], prefx: 42/}`:   "prefx",
		`{bucket: runs, access: [all]}`:                `access "all" is not known`,
		`{bucket: runs}`:                               "no access",
		`{bucket: "*", access: [read]}`:                "bucket",
		`{access: [read]}`:                             "bucket",
		`{bucket: runs, access: [read], expires: 2020-01-01}, {bucket: runs, access: [read]}`: "read on runs is also in another grant",
		`{bucket: lake, access: [read, write]}`:                                               "grant-write@lake",
	} {
		text := "users: [{name: ann, inline_policies: [{name: grant-write@lake, document: {}}], grants: [" + grants + "]}]"
		if _, err := Read(folder(t, map[string]string{"a.yaml": text}), unset, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", grants, err, want)
		}
	}
}

func TestTheExpirationOfAGrantIsInUTC(t *testing.T) {
	text := `{"groups": [{"name": "staff", "grants": [{"bucket": "runs", "access": ["read"], "expires": "2027-01-31T02:00:00+02:00"}]}]}`
	d, err := Read(folder(t, map[string]string{"a.json": text}), unset, nil)
	if err != nil || policy.Ends(string(d.Groups[0].Inline[0].Document)) != "2027-01-31T00:00:00Z" {
		t.Errorf("%+v, %v", d, err)
	}
}

// exportAndRead writes the inline policies of a user, checks that they are read unchanged, and returns the file.
func exportAndRead(t rapid.TB, dir string, inline ...portable.Inline) string {
	if err := Write(dir, portable.Document{Format: portable.Format, Users: []portable.User{{Name: "ann", Inline: inline}}}); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(filepath.Join(dir, "users", "ann.yaml"))
	d, err := Read(dir, unset, nil)
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	normalize := func(list []portable.Inline) (all []string) {
		for _, p := range list {
			all = append(all, p.Name+string(policy.Print(policy.ParseStored([]byte(p.Document), policy.Identity))))
		}
		return slices.Sorted(slices.Values(all))
	}
	if diff := cmp.Diff(normalize(inline), normalize(d.Users[0].Inline)); diff != "" {
		t.Fatalf("%s\n%s", diff, text)
	}
	return string(text)
}

func TestAPolicyThatDiffersFromItsGrantIsExportedInFull(t *testing.T) {
	p := policy.Grant{Bucket: "runs", Prefix: "42/", Access: []string{"read"}}.Inline()[0]
	const legacy = `{"Version":"2012-10-17","Statement":[{"Sid":"Locate","Effect":"Allow","Action":"s3:GetBucketLocation","Resource":"arn:aws:s3:::runs"},` +
		`{"Sid":"Use","Effect":"Allow","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::runs/*"}]}`
	if !(policy.Grant{Bucket: "runs", Access: []string{"delete"}}).IsLegacy(legacy) {
		t.Fatal("the sample is not the grant of an earlier release")
	}
	for _, other := range []portable.Inline{
		{Name: "reports", Document: portable.Text(p.Document)},
		{Name: "grant-read@runs", Document: portable.Text(p.Document)},
		{Name: "grant-write@runs+42+", Document: portable.Text(p.Document)},
		{Name: p.Name, Document: portable.Text(strings.Replace(p.Document, "Allow", "Deny", 1))},
		{Name: p.Name, Document: portable.Text(strings.Replace(p.Document, "s3:GetObjectTagging", "s3:PutObject", 1))},
		{Name: "grant-delete@runs", Document: legacy},
	} {
		if text := exportAndRead(t, t.TempDir(), other); strings.Contains(text, "grants:") {
			t.Errorf("%+v is exported as\n%s", other, text)
		}
	}
}

func checkGrantsAreExported(dir func() string) func(*rapid.T) {
	return func(t *rapid.T) {
		var inline []portable.Inline
		for _, access := range policy.Accesses {
			prefix := rapid.OneOf(rapid.SampledFrom([]string{"", "42/", "a*?/${aws:username}"}), rapid.String()).Draw(t, "prefix")
			g, err := policy.NewGrant(rapid.SampledFrom([]string{"runs", "2026"}).Draw(t, "bucket"), prefix, []string{access.Name})
			g.Expires = rapid.SampledFrom([]string{"", "2020-01-31T00:00:00Z", "2099-01-31T18:00:00Z"}).Draw(t, "expires")
			if err == nil {
				inline = append(inline, portable.Inline{Name: g.Inline()[0].Name, Document: portable.Text(g.Document())})
			}
		}
		if text := exportAndRead(t, dir(), inline...); strings.Contains(text, "inline_policies") {
			t.Fatalf("a grant is exported in full:\n%s", text)
		}
	}
}

func TestGrantsAreExportedInTheirShortForm(t *testing.T) {
	rapid.Check(t, checkGrantsAreExported(t.TempDir))
}

func FuzzGrantsAreExportedInTheirShortForm(f *testing.F) {
	f.Fuzz(func(t *testing.T, input []byte) { rapid.MakeFuzz(checkGrantsAreExported(t.TempDir))(t, input) })
}
