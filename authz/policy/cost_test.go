package policy_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
)

// repeat joins n copies of a text, in which # is the number of the copy.
func repeat(n int, text string) string {
	list := make([]string, n)
	for i := range list {
		list[i] = strings.ReplaceAll(text, "#", fmt.Sprint(i))
	}
	return strings.Join(list, ",")
}

func parseStatement(t testing.TB, statement string) *policy.Document {
	t.Helper()
	d, err := policy.Parse([]byte(wrap(statement)), policy.Session)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// costlyDenies have two lists of n entries, which a naive check would compare with each other.
var costlyDenies = map[string]func(n int) string{
	"actions and tags":                func(n int) string { return denyWith(n, `"s3:*e*"`, `"s3:ExistingObjectTag/#":"a"`) },
	"actions and keys that they lack": func(n int) string { return denyWith(n, `"s3:Del*"`, `"s3:ExistingObjectTag/#":"a"`) },
	"actions and bucket tags":         func(n int) string { return denyWith(n, `"iam:*A*"`, `"aws:ResourceTag/#":"a"`) },
	"actions and unknown keys":        func(n int) string { return denyWith(n, `"ec2:A#"`, `"x:#":"${x:a}"`) },
	"misspelled actions":              func(n int) string { return denyWith(n, `"s3:A#","s3:*Z#*"`, `"aws:PrincipalTag/#":"a"`) },
	"values with special spaces": func(n int) string {
		return denyWith(1, `"*"`, `"aws:PrincipalTag/a":[`+repeat(n, `"a\u00a0#","a #"`)+`]`)
	},
	"impossible values": func(n int) string {
		return denyWith(1, `"*"`, `"aws:PrincipalArn":[`+repeat(n, `"a#","*/*b#"`)+`]`)
	},
	"dead resources": func(n int) string {
		return `"Effect":"Deny","Action":"s3:*","Resource":[` + repeat(n, `"@b/${x#}","@*/*y#*"`) + `]`
	},
}

func denyWith(n int, action, condition string) string {
	return `"Effect":"Deny","Action":["s3:DeleteObject",` + repeat(n, action) + `],"Resource":"*","Condition":{"StringLike":{` + repeat(n, condition) + `}}`
}

func TestTheWorkOfLintIsLinear(t *testing.T) {
	const n, factor = 150, 3
	for name, statement := range costlyDenies {
		var work [2]float64
		for i, size := range []int{n, factor * n} {
			d, queries := parseStatement(t, statement(size)), 0.0
			carries := func(action, key string) bool {
				queries++
				return s3.Carries(action, key)
			}
			work[i] = testing.AllocsPerRun(1, func() { policy.FindIneffective(d, carries) })
			work[i] += queries
		}
		if work[1] > 1.5*factor*work[0] {
			t.Errorf("%s: %d times the size takes %.1f times the allocations and queries", name, factor, work[1]/work[0])
		}
	}
}

func TestAdviceOnRedundancyHasALimit(t *testing.T) {
	countRedundant := func(statement string) (n int) {
		for _, w := range policy.Lint(parseStatement(t, statement), s3.Carries) {
			if w.Check == "redundant" {
				n++
			}
		}
		return n
	}
	const reading, covered = `"Effect":"Allow","Action":"s3:GetObject","Resource":`, `"@c/*","@c/x/*"`
	coverLast := func(n int) string {
		return reading + `"@a"},` + repeat(n, `{`+reading+`"@b/#/*"}`) + `,{` + reading + fmt.Sprintf(`"@b/%d/x"`, n-1)
	}
	for name, row := range map[string]struct {
		statement string
		want      int
	}{
		"380 home folders are all compared": {reading + `[` + repeat(380, `"@shared/project#/${aws:username}/*"`) + `,` + covered + `]`, 1},
		"200 statements are all compared":   {coverLast(200), 1},
		"long patterns end the search":      {reading + `[` + repeat(2, `"@*/`+strings.Repeat(" ", 3000)+`#*"`) + `,` + covered + `]`, 0},
		"many entries end the search":       {reading + `[` + repeat(1000, `"@b/#"`) + `,` + covered + `]`, 0},
		"many statements end the search":    {coverLast(1000), 0},
	} {
		if got := countRedundant(row.statement); got != row.want {
			t.Errorf("%s: %d warnings, want %d", name, got, row.want)
		}
	}
}

func TestTheLimitOfWorkChangesNoUsualRejection(t *testing.T) {
	costly := `"Effect":"Deny","Action":"s3:*","Resource":[` + repeat(2, `"@*/`+strings.Repeat(" ", 3000)+`#/*"`) + `,"@*/${x}` + strings.Repeat(" ", 3000) + `*",`
	if got := findIn(t, policy.Session, costly+`"@b/"]`); len(got) != 2 {
		t.Errorf("%d dead resources, want 2", len(got))
	}
	if got := findIn(t, policy.Session, costly+`"@b/","@b/*"]`); len(got) != 1 {
		t.Errorf("%d dead resources, want 1: the other is beside its correction", len(got))
	}
}
