package migrate

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/internal/textfile/sheet"
	"github.com/doorward/doorward/internal/textfile/textfiletest"
)

func none(string) bool { return false }

// TestOneListInEveryFormIsReadAlike holds that what a spreadsheet does to a list does not
// change what it says.
func TestOneListInEveryFormIsReadAlike(t *testing.T) {
	want := portable.Document{
		Format: portable.Format,
		Groups: []portable.Group{{Name: "eng"}, {Name: "ops"}},
		Users: []portable.User{
			{Name: "alice", Groups: []string{"eng", "ops"}, Policies: []string{"readonly"}, POSIX: portable.IDs(1001, 100), Tags: []portable.Tag{{Key: "email", Value: "alice@example.org"}}},
			{Name: "007", Groups: []string{"eng"}},
		},
	}
	forms := textfiletest.Sheets([][]string{{"name", "groups", "policies", "uid", "gid", "email"}, {"alice", "eng,ops", "readonly", "1001", "100", "alice@example.org"}, {"007", "eng", "", "", "", ""}})
	maps.Copy(forms, map[string]string{
		"semicolons":            "name;groups;policies;uid;gid;email\nalice;eng,ops;readonly;1001;100;alice@example.org\n007;eng;;;;\n",
		"tabs":                  "name\tgroups\tpolicies\tuid\tgid\temail\nalice\teng, ops\treadonly\t1001\t100\talice@example.org\n007\teng\n",
		"Excel's first line":    "sep=;\nname;groups;policies;uid;gid;email\nalice;\"eng;ops\";readonly;1001;100;alice@example.org\n007;eng;;;;\n",
		"a title, empty rows":   "Our users,,,,,\n,,,,,\nname,groups,policies,uid,gid,email\n,,,,,\nalice,\"eng,ops\",readonly,1001,100,alice@example.org\n,,,,,\n007,eng,,,,\n,,,,,\n",
		"quoted line breaks":    "name,groups,policies,uid,gid,email\nalice,\"eng\nops\n\",readonly,1001,100,alice@example.org\n007,eng,,,,\n",
		"another order":         "E-Mail;GID number;UID number;Permissions;Member of;User name\nalice@example.org;100;1001;readonly;eng|ops;alice\n;;;;eng;007\n",
		"formulas as text":      "name,groups,policies,uid,gid,email\nalice,\"eng,ops\",readonly,\"=\"\"1001\"\"\",'100,alice@example.org\n\"=\"\"007\"\"\",eng,,,,\n",
		"missing values":        "name,groups,policies,uid,gid,email\nalice,eng|ops,readonly,1001,100,alice@example.org\n007,eng,NA,NULL,nan,None\n",
		"a directory's columns": "uid,memberOf,permissions,uidNumber,gidNumber,mail\nalice,eng;ops,readonly,01001,100.00,alice@example.org\n007,eng,,,,\n",
		"dashes and fractions":  "name,groups,policies,uid,gid,email\n alice ,\"eng,ops\",readonly,1001.0,100.0,alice@example.org\u00a0\n007,eng,-,–,—,'-\n",
	})
	for name, text := range forms {
		got, err := CSV([]byte(text), none)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if d := cmp.Diff(want, got.Document); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestWhatAListMayMeanTwiceIsRefused(t *testing.T) {
	for name, c := range map[string]struct{ in, want string }{
		"no header":                         {"alice,eng\nbob,ops\n", "the header is missing"},
		"nothing":                           {"", "the header is missing"},
		"a header alone":                    {"name,groups\n", "there are no users"},
		"two columns for one thing":         {"Name,Login\nAlice Smith,alice\n", `line 1: the columns "Name" and "Login" are both the name`},
		"a user twice":                      {"name\nalice\nbob\nAlice\n", "line 4: the user Alice is also on line 2"},
		"a full name":                       {"name\nAlice Smith\n", `line 2: "Alice Smith" is not a valid name`},
		"a sum":                             {"name,uid,gid\nalice,1,1\nTotal,1,1\n", `line 3: "Total" looks like the totals row`},
		"a total":                           {"name,uid,gid\nalice,1,1\nTotal: 1,,\n", `line 3: "Total: 1" is not a valid name`},
		"no name":                           {"name,groups\n,eng\n", "line 2: the name is missing"},
		"a group with a space":              {"name,groups\nalice,eng ops\n", `line 2: "eng ops" among the groups is not a valid name`},
		"a distinguished name":              {"name,groups\nalice,\"cn=eng,dc=example\"\n", "distinguished name"},
		"a cell that was not quoted":        {"name,groups\nalice,eng,ops\n", `line 2: it has more cells than the header`},
		"a number that was rounded":         {"name,uid,gid\nalice,1.001E+03,1\n", `line 2: the spreadsheet has rounded a number to "1.001E+03"`},
		"a name that was a number":          {"name\n1E+05\n", `line 2: the spreadsheet has rounded a number to "1E+05"`},
		"a tag that was rounded":            {"name,tag:number\nalice,4.91235E+11\n", `rounded a number to "4.91235E+11"`},
		"a name that became a date":         {"name\n2-Sep\n", `line 2: "2-Sep" looks like a date`},
		"a group that became a date":        {"name,groups\nalice,\"ops,Mar-12\"\n", `"Mar-12" among the groups looks like a date`},
		"a policy that became a date":       {"name,policies\nalice,01-Oct\n", `"01-Oct" among the policies looks like a date`},
		"the number of groups":              {"User name,Groups\nalice,2\n", `there is no group "2": is this the user's number of groups`},
		"thousands or thousandths":          {"name,uid,gid\nalice,1.001,1\n", `the uid "1.001" is not a number`},
		"one POSIX id":                      {"name,uid,gid\nalice,1001,\n", "specify both uid and gid"},
		"a formula":                         {"name,groups\nalice,\"=VLOOKUP(A2,B:C,2)\"\n", "is a formula or a formula error"},
		"an error":                          {"name,groups\nalice,#N/A\n", `line 2: "#N/A" is a formula or a formula error`},
		"a state that is not known":         {"name,status\nalice,on leave\n", `the status "on leave" is unknown`},
		"a state that is not told":          {"SamAccountName,Enabled\nalice,True\nbob,\n", "line 3: the status is missing"},
		"a status that is a number":         {"name,status\nalice,1\n", `line 2: the status "1" is ambiguous`},
		"a lock that is not told":           {"name,Locked\nalice,\n", "line 2: the column Locked is empty"},
		"a lock that is not known":          {"name,Disabled\nalice,x\n", `line 2: the status "x" is unknown`},
		"a user called NULL":                {"name\nNULL\n", `line 2: "NULL" looks like a missing value`},
		"a name that R made a number":       {"name\n1e+05\n", `rounded a number to "1e+05"`},
		"a name that pandas made a number":  {"name\n100001.0\n", `"100001.0" looks like a number that a program converted from the name 100001`},
		"a group that pandas made a number": {"name,groups\nalice,7.0\n", `"7.0" among the groups looks like a number`},
		"PowerShell's list of groups":       {"SamAccountName,MemberOf\nalice,Microsoft.ActiveDirectory.Management.ADPropertyValueCollection\n", "line 2: \"Microsoft.ActiveDirectory.Management.ADPropertyValueCollection\" is the name of a type"},
		"PowerShell's array":                {"SamAccountName,tag:mail\nalice,System.Object[]\n", "joined by -join ';'"},
		"columns without names":             {"displayName,mail,groups\nAlice,a@example.org,eng\n", "line 1: the column of user names is missing"},
		"a tag with a sign":                 {"name,tag:team\nalice,R&D\n", `line 2: the column tag:team: "R&D" has the character '&'`},
		"a mail with an apostrophe":         {"name,mail\nalice,o'neill@example.org\n", `line 2: the column mail: "o'neill@example.org" has the character '\''`},
		"a state that is cut off":           {"name,status\nalice\n", "line 2: the status is missing"},
		"a quotation mark in a cell":        {"name,groups\nalice,e\"ng\nbob,ops\n", "line 2: a quotation mark"},
		"a quotation mark that is not shut": {"name,groups\nalice,\"eng\nbob,ops\n", "a quotation mark"},
	} {
		if _, err := CSV([]byte(c.in), none); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, secret := range []string{"=cmd+secret", "'secret12", "1.23457E+15", " secret12"} {
		_, err := CSV([]byte("name,password\nalice,"+secret+"\n"), none)
		if err == nil || !strings.Contains(err.Error(), "may have changed this secret") || strings.Contains(err.Error(), secret) {
			t.Errorf("%s: %v", secret, err)
		}
	}
}

// TestBlanksAfterSeparatorsAreNoPartOfTheCells, neither of secrets nor of cells in quotation marks.
func TestBlanksAfterSeparatorsAreNoPartOfTheCells(t *testing.T) {
	got, err := CSV([]byte("name, groups, secret_key\nann, \"eng, ops\", Correct-Horse-7\nbob, eng, \n"), none)
	if err != nil || len(got.Findings) > 0 {
		t.Fatal(got, err)
	}
	ann, bob := got.Document.Users[0], got.Document.Users[1]
	if ann.Secret != "Correct-Horse-7" || len(ann.Groups) != 2 || bob.Secret != "" {
		t.Errorf("ann is in %v, and the secrets are %q and %q", ann.Groups, ann.Secret, bob.Secret)
	}
}

// TestWhoIsDisabledStaysDisabled, whatever the directory calls it.
func TestWhoIsDisabledStaysDisabled(t *testing.T) {
	for cells, want := range map[[2]string]bool{
		{"Status", "Inactive"}: true, {"Enabled", "False"}: true, {"accountEnabled", "FALSE"}: true, {"Active", "no"}: true,
		{"Disabled", "TRUE"}: true, {"Suspended", "yes"}: true, {"Locked", "1"}: true, {"LockedOut", "WAHR"}: true, {"Enabled", "0"}: true, {"Enabled", "FAUX"}: true,
		{"Disabled", "FALSE"}: false, {"Suspended", "no"}: false, {"Locked", "0"}: false, {"Is Disabled", "FALSCH"}: false, {"Enabled", "1"}: false, {"Disabled", "active"}: false,
		{"Status", "Active"}: false, {"Enabled", "True"}: false, {"accountEnabled", "TRUE"}: false, {"Active", "yes"}: false,
	} {
		got, err := CSV([]byte("SamAccountName,"+cells[0]+"\nalice,"+cells[1]+"\n"), none)
		if err != nil || len(got.Findings) > 0 || got.Document.Users[0].Disabled != want {
			t.Errorf("%s: %+v, %v", cells, got, err)
		}
	}
}

// TestNobodyComesBackToLife whom one of several columns bars, or whose account ends.
func TestNobodyComesBackToLife(t *testing.T) {
	got, err := CSV([]byte("Login,SamAccountName,Enabled,LockedOut\nann,bob,True,False\n"), none)
	if err == nil {
		t.Errorf("two names are one: %+v", got)
	}
	got, err = CSV([]byte("SamAccountName,UserPrincipalName,Enabled,LockedOut\nann,ann@example.org,True,False\nbob,bob@example.org,True,True\ncarl,carl@example.org,False,False\n"), none)
	if err != nil || len(got.Document.Users) != 3 || got.Document.Users[0].Disabled || !got.Document.Users[1].Disabled || !got.Document.Users[2].Disabled {
		t.Errorf("%+v, %v", got, err)
	}
	got, err = CSV([]byte("name,AccountExpirationDate\nann,\nbob,31.12.2020\ncarl,never\n"), none)
	if err != nil || len(got.Document.Users) != 2 || len(got.Findings) != 1 || got.Findings[0].Name != "bob" || !got.Findings[0].Unsupported {
		t.Errorf("%+v, %v", got, err)
	}
	got, err = CSV([]byte("name,Account is disabled by\nann,\n"), none)
	if err != nil || len(got.Findings) != 1 || strings.Contains(got.Findings[0].Text, tagPrefix) {
		t.Errorf("who may sign in is proposed as a tag: %+v, %v", got, err)
	}
}

func TestMissingValuesAreNoNames(t *testing.T) {
	got, err := CSV([]byte("name,groups,email,password,tag:region,tag:phone\nann,NULL,NA,NULL,NA,NaN\nbob,NA,,,,\n"), func(group string) bool { return group == "NA" })
	if err != nil || len(got.Document.Groups) != 0 || len(got.Document.Users) != 2 {
		t.Fatalf("%+v, %v", got, err)
	}
	ann, bob := got.Document.Users[0], got.Document.Users[1]
	if len(ann.Groups) != 0 || ann.Secret != "" || len(ann.Tags) != 1 || ann.Tags[0].Value != "NA" || len(bob.Groups) != 1 {
		t.Errorf("%+v", got.Document.Users)
	}
	if len(got.Findings) != 4 || got.Findings[0].Unsupported {
		t.Errorf("what counts as empty is told as %+v", got.Findings)
	}
}

func TestNamesOfPeopleAreNotMissing(t *testing.T) {
	for _, name := range []string{"na", "Nan", "nil", "none"} {
		if got, err := CSV([]byte("name\n"+name+"\n"), none); err != nil || len(got.Document.Users) != 1 {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestAnAccentOfMacOSIsPartOfItsLetter(t *testing.T) {
	got, err := CSV([]byte("name,tag:who\nzoe,Zoe\u0308\n"), none)
	if err != nil || got.Document.Users[0].Tags[0].Value != "Zoë" {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestAColumnThatIsNotKnownIsNotLostInSilence(t *testing.T) {
	got, err := CSV([]byte("name,Department,TAG:team\nalice,Sales,red\n"), func(string) bool { return true })
	if err != nil || len(got.Findings) != 1 || !got.Findings[0].Unsupported || got.Findings[0].Name != "Department" {
		t.Fatalf("%+v, %v", got, err)
	}
	if tags := got.Document.Users[0].Tags; len(tags) != 1 || tags[0] != (portable.Tag{Key: "team", Value: "red"}) {
		t.Errorf("%v", tags)
	}
	got, err = CSV([]byte("User name,Access key ID,Secret access key\nalice,AKIA1,wJal\n"), none) // as AWS's console saves it
	if err != nil || len(got.Findings) != 2 || !got.Findings[1].Unsupported || strings.Contains(got.Findings[1].Text, tagPrefix) {
		t.Errorf("a secret is proposed as a tag: %+v, %v", got, err)
	}
	got, err = CSV([]byte("name,groups\nalice,eng\n"), func(string) bool { return true })
	if err != nil || len(got.Document.Groups) != 0 {
		t.Errorf("a group that is there is made: %+v, %v", got, err)
	}
}

func TestAListWithManyMistakesNamesTheFirst(t *testing.T) {
	_, err := CSV([]byte("name\n"+strings.Repeat("a b\n", 50)), none)
	if err == nil || strings.Count(err.Error(), "\n") != maxProblems || !strings.Contains(err.Error(), "and 30 more") {
		t.Error(err)
	}
	if _, err := CSV([]byte("name\n1e+05\n"), none); err == nil || strings.Contains(err.Error(), "\n") {
		t.Errorf("one mistake is told as %v", err)
	}
}

// TestARandomListIsReadAsItWasWritten writes users in any order of columns and with any
// separator. It avoids the words that could be a title, a missing value or a date.
func TestARandomListIsReadAsItWasWritten(t *testing.T) {
	unambiguous := func(cell string) bool {
		return columnNames[sheet.Name(cell)] == "" && !isMissing(cell) && !isDate.MatchString(cell)
	}
	name := rapid.StringMatching(`[a-z][a-z0-9_.@-]{1,8}`).Filter(unambiguous)
	rapid.Check(t, func(r *rapid.T) {
		names := rapid.SliceOfNDistinct(name, 1, 8, rapid.ID[string]).Draw(r, "names")
		columns := rapid.Permutation([]string{"name", "groups", "uid", "gid", "tag:note"}).Draw(r, "columns")
		var out bytes.Buffer
		w := csv.NewWriter(&out)
		w.Comma = rapid.SampledFrom([]rune(",;\t|")).Draw(r, "separator")
		w.UseCRLF = rapid.Bool().Draw(r, "crlf")
		w.Write(columns)
		var want []portable.User
		for i, n := range names {
			u := portable.User{Name: n, Groups: rapid.SliceOfN(name, 1, 3).Draw(r, "groups"), POSIX: portable.IDs(uint32(i), 7)}
			note := rapid.StringMatching(`[a-zéß][a-zéß:/=+ ]{0,8}[a-z]`).Filter(unambiguous).Draw(r, "note")
			u.Tags = []portable.Tag{{Key: "note", Value: note}}
			cells := map[string]string{"name": n, "groups": strings.Join(u.Groups, ","), "uid": fmt.Sprint(i), "gid": "7", "tag:note": note}
			var row []string
			for _, c := range columns {
				row = append(row, cells[c])
			}
			w.Write(row)
			want = append(want, u)
		}
		w.Flush()
		got, err := CSV(out.Bytes(), func(string) bool { return true })
		if err != nil {
			r.Fatalf("%s\n%v", &out, err)
		}
		if d := cmp.Diff(want, got.Document.Users); d != "" {
			r.Fatalf("%s\n%s", &out, d)
		}
	})
}

// FuzzCSV holds that every user that is read has a name, once, and that the result can be
// sent.
func FuzzCSV(f *testing.F) {
	f.Add([]byte("sep=;\nname;groups\nalice;\"eng\nops\"\n"))
	f.Add([]byte("sep=\""))
	f.Add([]byte("x,\nlogin\tuid\tgid\n'a\t=\"1\"\t2.0\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		got, err := CSV(text, none)
		if err != nil {
			return
		}
		seen := map[string]bool{}
		for _, u := range got.Document.Users {
			if u.Name == "" || seen[strings.ToLower(u.Name)] {
				t.Errorf("%q: the name %q", text, u.Name)
			}
			seen[strings.ToLower(u.Name)] = true
		}
		if _, err := json.Marshal(got.Document); err != nil {
			t.Error(err)
		}
	})
}
