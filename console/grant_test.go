package console

import (
	"cmp"
	"encoding/json"
	"net/url"
	"os/exec"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/internal/clientlines"
)

func TestFormsGetThePolicyOfAGrant(t *testing.T) {
	var answer struct {
		Path, Document, Problem string
		Accesses                []struct{ Name string }
		Inline                  []policy.InlinePolicy
	}
	ask := func(query string) string {
		body := get(t, "/console/grant.json?"+query).Body.String()
		answer.Problem = ""
		if err := json.Unmarshal([]byte(body), &answer); err != nil {
			t.Fatal(err)
		}
		return body
	}
	ask("bucket=photos&prefix=" + url.QueryEscape("Ann & Co") + "&access=read,write")
	g, err := policy.NewGrant("photos", "Ann & Co", []string{"read", "write"})
	if err != nil || answer.Path != g.Path() || answer.Document != g.Document() || len(answer.Inline) != 2 || answer.Inline[1] != g.Inline()[1] {
		t.Errorf("%v: %+v", err, answer)
	}
	ask("bucket=photos&access=read&expires=2999-01-31T12:00:00.000Z")
	if !strings.Contains(answer.Inline[0].Document, `"2999-01-31T12:00:00Z"`) {
		t.Errorf("access that ends: %+v", answer)
	}
	ask("bucket=photos&access=read&expires=1999-01-31T12:00:00Z")
	if !strings.Contains(answer.Problem, "is not a time in the future") {
		t.Errorf("access that has ended: %+v", answer)
	}
	ask("bucket=*&access=read")
	if !strings.Contains(answer.Problem, "cannot be the name of a bucket") || len(answer.Accesses) != len(policy.Accesses) {
		t.Errorf("a bucket named *: %+v", answer)
	}
	ask("all_buckets=true&access=read")
	if !strings.Contains(answer.Document, `"arn:aws:s3:::*/*"`) || strings.Contains(answer.Document, placeholder) || strings.Contains(answer.Document, "s3:PutObject") {
		t.Errorf("all buckets: %+v", answer)
	}
}

// The lines for programs are filled here as on the command line, and a shell reads them as they were meant.
func TestLinesAreFilledAlike(t *testing.T) {
	for _, v := range []clientlines.Values{
		{ID: "AKIA1", Secret: "a+b/c=", Endpoint: "https://s3.example.org", Path: "photos/2026/", Region: "eu-central-1"},
		{ID: "anna", Secret: `it's "$HOME" <\>`, Endpoint: "http://127.0.0.1:8080", Path: "photos/Ann & Co/ü/"},
		{ID: "anna", Secret: "x", Endpoint: "https://s3.example.org"},
	} {
		want := clientlines.Fill(v)
		values, _ := json.Marshal(map[string]string{"id": v.ID, "secret": v.Secret, "endpoint": v.Endpoint, "path": v.Path, "region": cmp.Or(v.Region, "us-east-1")})
		var got []clientlines.Program
		out := inNode(t, "programs.js", "console.log(JSON.stringify(fill("+string(clientlines.JSON)+","+string(values)+")));")
		if err := json.Unmarshal(out, &got); err != nil || len(got) != len(want) {
			t.Fatalf("%v: %s", err, out)
		}
		for i := range want {
			if got[i] != want[i] {
				t.Errorf("%+v, want %+v", got[i], want[i])
			}
			if v.Region != "" && strings.Contains(want[i].Text, "us-east-1") {
				t.Errorf("%s ignores the region %s: %s", want[i].Name, v.Region, want[i].Text)
			}
			if want[i].Name != "aws" {
				continue
			}
			said, err := exec.Command("sh", "-c", "aws() { printf '%s\\n' \"$AWS_SECRET_ACCESS_KEY\" \"$5\"; }\n"+want[i].Text).Output()
			if err != nil || string(said) != v.Secret+"\ns3://"+v.Path+"\n" {
				t.Errorf("a shell reads %q, %v", said, err)
			}
		}
	}
}
