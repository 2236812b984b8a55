package migrate

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// summarize imports a list and returns its users as NAME:GROUPS, with ! before those that are disabled.
func summarize(text string) (users string, result *Result, err error) {
	result, err = CSV([]byte(text), func(string) bool { return true })
	if err != nil {
		return "", nil, err
	}
	var all []string
	for _, u := range result.Document.Users {
		all = append(all, map[bool]string{true: "!"}[u.Disabled]+u.Name+":"+strings.Join(u.Groups, "+"))
	}
	return strings.Join(all, " "), result, nil
}

func TestHeadersAndRulesAreNotUsers(t *testing.T) {
	const want = "ann:staff bob:sales"
	for name, text := range map[string]string{
		"a repeated header":     "name,groups\nann,staff\n Name ,GROUPS,\nbob,sales\n",
		"sqlcmd":                "name,groups\n----,------\nann,staff\nbob,sales\n\n(2 rows affected)\n",
		"psql":                  " name | groups\n------+--------\n ann  | staff\n bob  | sales\n(2 rows)\n",
		"mysql":                 "+------+--------+\n| name | groups |\n+------+--------+\n| ann  | staff  |\n| bob  | sales  |\n+------+--------+\n",
		"Markdown":              "| name | groups |\n|:-----|-------:|\n| ann | staff |\n| bob | sales |\n",
		"two files of Excel":    "sep=;\nname;groups\nann;staff\nsep=;\nname;groups\nbob;sales\n",
		"a title of one word":   "Account\nname,groups\nann,staff\nbob,sales\n",
		"values that are words": "name,groups,tag:role,tag:a,tag:b\nann,staff,user,active,mail\nbob,sales,account,active,\n",
	} {
		if got, _, err := summarize(text); got != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	if got, _, err := summarize("name,groups\nuser,staff\nlogin,\n"); got != "user:staff login:" {
		t.Errorf("users named like a column: %q, %v", got, err)
	}
	if _, result, err := summarize("ann\nname\nzoe\n"); err != nil || !strings.Contains(fmt.Sprint(result.Findings), "lines above it are not imported") {
		t.Errorf("a line above the header is not reported: %v, %v", result, err)
	}
}

func TestListsThatWouldLoseOrMixDataAreRejected(t *testing.T) {
	const second = "line 3 looks like a header, and so does line 1"
	for text, want := range map[string]string{
		"name,groups\nann,staff\nname,groups,email\ncarl,sales,c@example.org":   second,
		"name,groups,email\nann,staff,a@example.org\nname,groups\ncarl,sales":   second,
		"name,groups\nann,staff\ngroups,name\nsales,carl":                       second,
		"name,groups\nann,staff\nusername,dept\ncarl,sales":                     second,
		"name,groups\nann,staff\ndept,name\nsales,carl":                         second,
		"name,groups\nann,staff\nuser,policy\ncarl,readonly":                    second,
		"name;groups\nann;staff\nname,groups,email\ncarl,sales,c@example.org":   second,
		"name\nann\nname,groups\ncarl,sales":                                    second,
		"ann,staff\nname,groups\nzoe,sales":                                     "line 1 looks like a user",
		"Employee,Team\nann,staff\nname,groups,email\ncarl,sales,c@example.org": "line 2 looks like a user",
		"ann,staff\nname,groups,email\ncarl,sales,c@example.org":                "line 1 looks like a user",
		"ann;staff\nbob;staff\n\nname,groups\ncarl,sales":                       "line 2 looks like a user",
		"name,groups\nann,staff\n\nSales\nname,groups\nbob,sales":               "line 4 may be the title",
		"Staff,\nname,groups\nann,staff\nSales,\nname,groups\nbob,sales":        "line 4 may be the title",
		"name,tag:dept,TAG:Dept\nann,a,b":                                       `"tag:dept" and "TAG:Dept" are the same`,
		"name,mail,tag:email\nann,a@example.org,b@example.org":                  `"mail" and "tag:email" are the same`,
		"name,tag:email,mail\nann,a@example.org,b@example.org":                  `"tag:email" and "mail" are the same`,
		"upn,UPN\nann,bob":                          `"upn" and "UPN" are the same`,
		"name,status,Account Status\nann,ok,locked": "both mark disabled users: remove one",
		"name,Account Status\nann,1":                "is ambiguous",
		"name,userAccountControl\nann,":             "not a valid value of userAccountControl",
		"name,userAccountControl\nann,1":            "not a valid value of userAccountControl",
	} {
		if got, _, err := summarize(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %q, %v; want %s", text, got, err, want)
		}
	}
}

func TestDisabledUsersStayDisabled(t *testing.T) {
	for _, text := range []string{
		"name,Account Status\nann,Active\nbob,Disabled",
		"name,Status [READ ONLY]\nann,Active\nbob,Suspended",
		"name,user_status\nann,ACTIVE\nbob,DEPROVISIONED",
		"sAMAccountName,userAccountControl\nann,512\nbob,514",
		"sAMAccountName,userAccountControl\nann,66048\nbob,0x10202",
		"name,userAccountControl,Enabled\nann,512,True\nbob,528,True",
		"User principal name,Block credential\nann,False\nbob,True",
		"name,is_active\nann,t\nbob,f",
		"name,locked\nann,f\nbob,t",
	} {
		if got, result, err := summarize(text); got != "ann: !bob:" || len(result.Findings) > 0 {
			t.Errorf("%q: %q, %v, %v", text, got, result, err)
		}
	}
	for text, asTag := range map[string]bool{
		"name,Employment Status\nann,A\nbob,T": false,
		"name,Kontostand\nann,\nbob,suspended": false,
		"name,gesperrt\nann,nein\nbob,ja":      false,
		"name,department\nann,sales\nbob,no":   true,
	} {
		_, result, err := summarize(text)
		if err != nil || len(result.Findings) != 1 || strings.Contains(fmt.Sprint(result.Findings), "tag:") != asTag {
			t.Errorf("%q: %v, %v", text, result, err)
		}
	}
}

func TestDefaultExportsOfDirectories(t *testing.T) {
	for name, row := range map[string]struct{ text, users, unknown string }{
		"Name before SamAccountName":  {"Enabled,Name,SamAccountName\nTrue,Ann Lee,ann\nFalse,Robert,bob", "ann: !bob:", "Name"},
		"Name after SamAccountName":   {"sAMAccountName,name\nann,Anna", "ann:", "name"},
		"the type line of PowerShell": {"#TYPE Microsoft.ActiveDirectory.Management.ADUser\nName,SamAccountName\nAnn Lee,ann", "ann:", "Name"},
		"the state of an address":     {"upn,accountEnabled,state\nann,True,WA\nbob,False,", "ann: !bob:", "state"},
		"Oklahoma":                    {"upn,state,accountEnabled\nann,WA,True\nbob,OK,False", "ann: !bob:", "state"},
		"no addresses":                {"upn,accountEnabled,state\nann,True,", "ann:", "state"},
		"State beside Enabled":        {"SamAccountName,Enabled,State\nann,False,Bayern", "!ann:", "State"},
		"Microsoft 365":               {"Block credential,State,User principal name\nFalse,WA,ann\nTrue,,bob", "ann: !bob:", "State"},
		"Name beside a principal":     {"Name,UserPrincipalName\nann,ann@example.org", "ann:", "UserPrincipalName"},
		"state alone":                 {"name,state\nann,ok\nbob,suspended", "ann: !bob:", ""},
		"state beside another column": {"name,state,userAccountControl\nann,ok,512\nbob,ok,514", "ann: !bob:", ""},
	} {
		users, result, err := summarize(row.text)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		unknown := ""
		for _, f := range result.Findings {
			if f.Unsupported {
				unknown += f.Name
			}
		}
		if users != row.users || unknown != row.unknown {
			t.Errorf("%s: users %q, unknown columns %q", name, users, unknown)
		}
	}
	for _, states := range [][2]string{{"WA", "Suspended"}, {"ok", "locked"}, {"yes", "no"}, {"active", ""}} {
		users, _, err := summarize("upn,accountEnabled,state\nann,True," + states[0] + "\nbob,True," + states[1])
		if err == nil || !strings.Contains(err.Error(), "both mark disabled users") {
			t.Errorf("the states %q: %q, %v", states, users, err)
		}
	}
}

func TestValuesThatMeanNoExpiration(t *testing.T) {
	for value, never := range map[string]bool{
		"9223372036854775807": true, "9223372036854770000": true, "9.22337E+18": true, "9,22E+18": true, "'9223372036854775807": true, "0": true, "-1": true,
		"9,223,372,036,854,775,807": true, "0.0": true, "0.5": false,
		"(never)": true, "1/1/1601 12:00:00 AM": true, "12/31/1600 4:00:00 PM": true, "01.01.1601 01:00:00": true, "9999-12-31T23:59:59Z": true, "infinity": true,
		"133800000000000000": false, "1.338E+17": false, "2027-01-01": false, "1/1/2027": false, "1601": false,
	} {
		if got, _, err := summarize("SamAccountName;accountExpires\nann;" + value); (got == "ann:") != never {
			t.Errorf("%s: %q, %v", value, got, err)
		}
	}
}

// TestJoinedListsImportEveryUserOrFail joins random lists, with the second header near the top or far below it.
func TestJoinedListsImportEveryUserOrFail(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var text strings.Builder
		var want, headers []string
		for range 2 {
			nameTitle := rapid.SampledFrom([]string{"name", "username", "sAMAccountName"}).Draw(t, "title")
			titles := rapid.Permutation([]string{nameTitle, "policies", "tag:dept", "email"}[:rapid.IntRange(1, 4).Draw(t, "width")]).Draw(t, "order")
			header := strings.Join(titles, ",")
			headers = append(headers, header)
			fmt.Fprintln(&text, header)
			for range rapid.SampledFrom([]int{1, 2, 40}).Draw(t, "rows") {
				user := fmt.Sprint("u", len(want))
				want = append(want, user+":")
				fmt.Fprintln(&text, strings.NewReplacer(nameTitle, user, "policies", "readonly", "tag:dept", "x", "email", "a@b").Replace(header))
			}
		}
		if got, _, err := summarize(text.String()); (err == nil || headers[0] == headers[1]) && got != strings.Join(want, " ") {
			t.Fatalf("%s\ngives %q, %v", &text, got, err)
		}
	})
}
