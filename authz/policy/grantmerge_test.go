package policy

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestParseGrant(t *testing.T) {
	for text, want := range map[string]Grant{
		"s3://runs/42/=write,read":            {Bucket: "runs", Prefix: "42/", Access: []string{"read", "write"}},
		"s3://runs/42=read":                   {Bucket: "runs", Prefix: "42/", Access: []string{"read"}},
		"s3://runs=delete":                    {Bucket: "runs", Access: []string{"delete"}},
		"s3://runs/=versions":                 {Bucket: "runs", Access: []string{"versions"}},
		"s3://lake/year=2026/a,b=read/=write": {Bucket: "lake", Prefix: "year=2026/a,b=read/", Access: []string{"write"}},
	} {
		if got, err := ParseGrant(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, %v; want %v", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"":                                 "has the form",
		"runs/42/=read":                    "has the form",
		"s3://runs/42/":                    "has the form",
		"s3://lake/year=2026/":             `access "2026/" is not known`,
		"s3://runs/42/=":                   `access "" is not known`,
		"s3://runs//=write":                "begins with a slash", // an unset variable
		"s3:///42/=read":                   "cannot be the name of a bucket",
		"s3://a/=write,s3://runs/=read":    "repeat the flag",
		"s3://runs/=write s3://lake/=read": "repeat the flag",
		"s3://*=read":                      "cannot be the name of a bucket",
	} {
		if _, err := ParseGrant(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func formatGrant(g Grant) string { return "s3://" + g.Path() + "=" + strings.Join(g.Access, ",") }

func drawGrant(t *rapid.T) Grant {
	bucket := rapid.SampledFrom([]string{"runs", "runs2", "lake"}).Draw(t, "bucket")
	prefix := rapid.StringMatching(`([ab=,*$ł ][a/=]{0,2})?`).Draw(t, "prefix")
	g, err := NewGrant(bucket, prefix, rapid.SliceOfN(rapid.SampledFrom(accessNames()), 1, 4).Draw(t, "access"))
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestAPrintedGrantIsParsedAsItself(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := drawGrant(t)
		if got, err := ParseGrant(formatGrant(want)); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("got %v, %v", got, err)
		}
	})
}

func FuzzParseGrant(f *testing.F) {
	f.Add("s3://runs/42/=read,write")
	f.Add("s3://lake/year=2026/${*}=versions")
	f.Fuzz(func(t *testing.T, text string) {
		g, err := ParseGrant(text)
		if err != nil {
			return
		}
		if !strings.HasPrefix(text, "s3://"+strings.TrimSuffix(g.Path(), "/")) {
			t.Errorf("the path is %q", g.Path())
		}
		if _, err := Parse([]byte(MergeGrants([]Grant{g, g})), Session); err != nil {
			t.Error(err)
		}
	})
}

// expand returns each combination of an action, a resource and a prefix that a document allows, with the other conditions.
func expand(t *rapid.T, document string) (allowed []string) {
	d, err := Parse([]byte(document), Session)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range d.Statements {
		conditions := []string{s.Effect.String()}
		for _, c := range s.Conditions {
			var extended []string
			for _, value := range c.Values {
				for _, before := range conditions {
					extended = append(extended, fmt.Sprintf("%s %s %s %q", before, c.Operator, c.Key.Value, value.Value))
				}
			}
			conditions = extended
		}
		for _, action := range s.Actions.List {
			for _, resource := range s.Resources.List {
				for _, condition := range conditions {
					allowed = append(allowed, fmt.Sprintf("%s %q %s", action.Value, resource.Value, condition))
				}
			}
		}
	}
	return allowed
}

func TestMergedGrantsAllowExactlyTheirUnion(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		grants := rapid.SliceOfN(rapid.Custom(drawGrant), 1, 8).Draw(t, "grants")
		var want []string
		for i := range grants {
			grants[i].Expires = rapid.SampledFrom([]string{"", "", "", "2027-01-01T00:00:00Z"}).Draw(t, "expires")
			want = append(want, expand(t, grants[i].Document())...)
		}
		got := expand(t, MergeGrants(grants))
		slices.Sort(got)
		slices.Sort(want)
		if got, want := slices.Compact(got), slices.Compact(want); !slices.Equal(got, want) {
			t.Fatalf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	})
}

func TestMergedGrantsFitASession(t *testing.T) {
	for name, row := range map[string]struct {
		count  int
		format string
	}{
		"five paths of 40 characters in different buckets": {5, "s3://research-datasets-%[1]d/experiments/run-%03[1]d/=read,write"},
		"five folders of 40 characters in short buckets":   {5, "s3://data%[1]d/%039[1]d/=read,write"},
		"five paths of 40 characters in buckets of 27":     {5, "s3://%027[1]d/%011[1]d/=read,write"},
		"twelve folders of one bucket":                     {12, "s3://datasets/imagenet/shard-%03d/=read,write"},
	} {
		var grants []Grant
		for i := range row.count {
			g, err := ParseGrant(fmt.Sprintf(row.format, i))
			if err != nil {
				t.Fatal(err)
			}
			grants = append(grants, g)
		}
		if size := Size(MergeGrants(grants)); size > 2048 {
			t.Errorf("%s: %d characters", name, size)
		}
	}
}

func TestOneGrantKeepsItsDocument(t *testing.T) {
	g := granted(t, "runs", "42/", "read", "write")
	if got := MergeGrants([]Grant{g}); got != g.Document() {
		t.Errorf("got %s", got)
	}
}

func TestARepeatedGrantAddsNothing(t *testing.T) {
	a, b := granted(t, "runs", "42/", "read", "write"), granted(t, "lake", "", "read")
	if got := MergeGrants([]Grant{a, b, a, b}); got != MergeGrants([]Grant{a, b}) {
		t.Errorf("got %s", got)
	}
}
