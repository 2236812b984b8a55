package authz

import (
	"fmt"
	"strings"
	"testing"
)

func TestStatementsThatOnlyLookTheSameBothCount(t *testing.T) {
	statement := func(elements string) string {
		return `"Statement":{"Effect":"Allow","Action":"*","Resource":"arn:aws:s3:::*${aws:username}"` + elements + `}}`
	}
	for _, row := range []struct {
		name, first, second, resource, want string
	}{
		{"a variable is not the text that spells it", `{` + statement(""), `{"Version":"2012-10-17",` + statement(""), "x/alice", "ALLOW identity second#0 "},
		{"nor the other way round", `{"Version":"2012-10-17",` + statement(""), `{` + statement(""), "x/${aws:username}", "ALLOW identity second#0 "},
		{"with other conditions", `{"Version":"2012-10-17",` + statement(`,"Condition":{"Bool":{"a:b":"true"}}`), `{"Version":"2012-10-17",` + statement(`,"Condition":{"Null":{"a:b":"true"}}`), "x/alice", "ALLOW identity second#0 "},
		{"with other operators", `{"Version":"2012-10-17",` + statement(`,"Condition":{"Null":{"a:b":"false"}}`), `{"Version":"2012-10-17",` + statement(`,"Condition":{"Null":{"a:b":"true"}}`), "x/alice", "ALLOW identity second#0 "},
	} {
		t.Run(row.name, func(t *testing.T) {
			set := PolicySet{{"first", row.first}, {"second", row.second}}
			for range fewDocuments {
				set = append(set, Policy{"more", little}) // enough to be merged
			}
			r := mixRequest(bucketARN + row.resource)
			got, err := newEngines(Policies{Identity: set}).decide(r)
			if err != nil || tell(got) != row.want {
				t.Errorf("got %q, %v, want %q", tell(got), err, row.want)
			}
		})
	}
}

func TestEqualStatementsAreFiledOnce(t *testing.T) {
	set := PolicySet{}
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		set = append(set, Policy{name, `{"Statement":{"Sid":"` + name + `","Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::bucket/x*","Condition":{"Bool":{"aws:SecureTransport":"true"}}}}`})
	}
	index := NewCompiler().Compile(Policies{Identity: set}).identity.parts[0].index
	if n := len(index.buckets.few); n != 1 {
		t.Errorf("filed %d times", n)
	}
}

func TestDocumentsOfAMergedIndexHaveNoneOfTheirOwn(t *testing.T) {
	set := PolicySet{}
	for i := range fewDocuments + 1 {
		set = append(set, Policy{fmt.Sprint(i), little})
	}
	c := NewCompiler()
	merged := c.Compile(Policies{Identity: set}).identity
	if d := merged.documents[0]; d.index != nil {
		t.Error("a document is filed twice")
	}
	alone := c.Compile(Policies{Identity: set[:1]}).identity
	if alone.documents[0] != merged.documents[0] || alone.documents[0].index == nil {
		t.Error("a document that is asked by itself has no index")
	}
}

func TestAPieceIsComparedAsItIsMeant(t *testing.T) {
	for pattern, row := range map[string]struct{ matches, other string }{
		"*-logs/*":                {"eu-logs/x", "eu-logs"},
		"b/*/2026/*":              {"b/x/2026/", "b/2026/x"},
		"b*b/*":                   {"bb/", "b/x"},
		"*${*}x*":                 {"a*x", "a${*}x"},
		"b/*${?}x*":               {"b/a?x", "b/abx"},
		"b/**x*":                  {"b/x", "b/y"},
		"b/?x*":                   {"b/ax", "b/x"},
		"b/*x?":                   {"b/xx", "b/x"},
		"b/*${aws:missing, 'x'}*": {"b/x", "b/y"},
	} {
		engines := newEngines(Policies{Identity: PolicySet{{"p", `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"*","Resource":"` + bucketARN + pattern + `"}}`}}})
		for resource, want := range map[string]Effect{row.matches: Allow, row.other: Deny} {
			if d, err := engines.decide(mixRequest(bucketARN + resource)); err != nil || d.Effect != want {
				t.Errorf("%s, %q: %+v, %v", pattern, resource, d, err)
			}
		}
	}
}

func TestABucketWithoutANameIsOneToo(t *testing.T) {
	set := PolicySet{{"p", `{"Statement":[
		{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::/x*"},
		{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::b/x*"}]}`}}
	engines := newEngines(Policies{Identity: set})
	for resource, want := range map[string]Effect{"/x1": Allow, "/y": Deny, "b/x": Allow, "": Deny, "c/x": Deny} {
		if d, err := engines.decide(mixRequest(bucketARN + resource)); err != nil || d.Effect != want {
			t.Errorf("%q: %+v, %v", resource, d, err)
		}
	}
}

// Names that differ in a few characters, wherever they are, must not crowd together.
func TestABucketIsFoundInAFewSteps(t *testing.T) {
	for _, form := range []string{"%d", "b%05d", "project-%05d", "%d-logs-of-a-department-in-europe", "logs-%08x-eu-west-1", strings.Repeat("x", 40) + "%d"} {
		names := tableBuilder{}
		for i := range 20_000 {
			names.node(fmt.Sprintf(form, i)).refs = make([]ref, 1)
		}
		b, steps := new(packer).buckets(names), 0
		for _, s := range b.slots {
			steps += int(s.count * s.count)
		}
		if len(b.many) > len(names)/1000 || 2*steps > 3*len(names) {
			t.Errorf("%s: %d steps for %d names", form, steps, len(names))
		}
	}
}
