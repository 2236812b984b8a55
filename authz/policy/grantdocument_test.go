package policy

import (
	"slices"
	"strings"
	"testing"
)

// releasedGrants are documents as 1bbb8c3f stored them for the folder photos/2026/, without white space.
var releasedGrants = map[string]string{
	"read":     releasedLocate + releasedList("s3:ListBucket") + releasedUse(`"s3:GetObject"`),
	"write":    releasedLocate + releasedUse(`["s3:AbortMultipartUpload","s3:ListMultipartUploadParts","s3:PutObject"]`),
	"delete":   releasedLocate + releasedUse(`"s3:DeleteObject"`),
	"versions": releasedLocate + releasedList("s3:ListBucketVersions") + releasedUse(`"s3:GetObjectVersion"`),
}

const releasedLocate = `{"Version":"2012-10-17","Statement":[{"Sid":"Locate","Effect":"Allow","Action":"s3:GetBucketLocation","Resource":"arn:aws:s3:::photos"},`

func releasedList(action string) string {
	return `{"Sid":"List","Effect":"Allow","Action":"` + action + `","Resource":"arn:aws:s3:::photos","Condition":{"StringLike":{"s3:prefix":"2026/*"}}},`
}

func releasedUse(actions string) string {
	return `{"Sid":"Use","Effect":"Allow","Action":` + actions + `,"Resource":"arn:aws:s3:::photos/2026/*"}]}`
}

func TestGrantsOfEveryReleaseAreUnedited(t *testing.T) {
	for _, a := range Accesses {
		g, old := granted(t, "photos", "2026/", a.Name), releasedGrants[a.Name]
		if !g.IsUnedited(old) || !g.IsLegacy(old) {
			t.Errorf("%s: the released document counts as edited: %s", a.Name, old)
		}
		if !g.IsUnedited(g.Document()) || g.IsLegacy(g.Document()) {
			t.Errorf("%s: the current document counts as edited or legacy", a.Name)
		}
		for _, document := range []string{old, g.Document()} {
			if edited := strings.Replace(document, "photos/2026/*", "photos/*", 1); g.IsUnedited(edited) || g.IsLegacy(edited) {
				t.Errorf("%s: an edited document counts as unedited: %s", a.Name, edited)
			}
		}
	}
}

func TestFolderLinksKeepTheReleasedPolicy(t *testing.T) {
	if got := strings.Join(strings.Fields(LinkDocument("photos/2026/")), ""); got != releasedGrants["read"] {
		t.Errorf("got %s, want %s", got, releasedGrants["read"])
	}
}

// The allowed actions are listed here a second time, so that widening a grant is a deliberate change.
func TestGrantsAllowOnlyTheseActionsOnTheirOwnBucket(t *testing.T) {
	inFolder := []string{
		"s3:AbortMultipartUpload", "s3:DeleteObject", "s3:GetBucketLocation", "s3:GetObject", "s3:GetObjectTagging", "s3:GetObjectVersion",
		"s3:GetObjectVersionTagging", "s3:ListAllMyBuckets", "s3:ListBucket", "s3:ListBucketVersions", "s3:ListMultipartUploadParts",
		"s3:PutObject", "s3:PutObjectTagging", "s3:GetBucketObjectLockConfiguration", "s3:GetBucketVersioning",
	}
	for prefix, want := range map[string][]string{"2026/": inFolder, "": append(slices.Clone(inFolder), "s3:ListBucketMultipartUploads")} {
		d, err := Parse([]byte(granted(t, "photos", prefix, accessNames()...).Document()), Identity)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, st := range d.Statements {
			for _, action := range st.Actions.List {
				got = append(got, action.Value)
			}
			for _, r := range st.Resources.List {
				if r.Value != "arn:aws:s3:::photos" && r.Value != "arn:aws:s3:::photos/"+prefix+"*" {
					t.Errorf("prefix %q: the grant names %s", prefix, r.Value)
				}
			}
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("prefix %q: got %v, want %v", prefix, got, want)
		}
	}
}

func TestGrantsHaveNoWarnings(t *testing.T) {
	for _, prefix := range []string{"", "2026/"} {
		g := granted(t, "photos", prefix, accessNames()...)
		g.Expires = "2999-01-01T00:00:00Z"
		for _, p := range append(g.Inline(), InlinePolicy{"all", g.Document()}) {
			if warnings := Lint(ParseStored([]byte(p.Document), Identity), nil); len(warnings) > 0 {
				t.Errorf("%s: %v", p.Name, warnings)
			}
		}
	}
}
