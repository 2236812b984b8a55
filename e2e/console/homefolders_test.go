package console

import (
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestHomeFoldersShowTheirOwners(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "group", "create", "staff")
	folders := map[string]string{}
	s.object(t, "PUT", "home", "", "")
	for _, name := range []string{"ann", "ben"} {
		s.doorward(t, "user", "create", name, "--secret-key-file", s.file(t, password), "--group", "staff")
		folders[name] = regexp.MustCompile(`AIDA\w+`).FindString(s.doorward(t, "user", "show", name))
		s.putFiles(t, "home/"+folders[name]+"/"+name+".txt", name)
	}
	s.doorward(t, "policy", "create", "sees-ann", "--document", s.file(t, `{"Version":"2012-10-17","Statement":[
		{"Effect":"Allow","Action":["s3:ListBucket","s3:GetObject","iam:ListUsers"],"Resource":"*"},
		{"Effect":"Allow","Action":"iam:GetUser","Resource":"arn:aws:iam::*:user/ann"}]}`))
	s.doorward(t, "user", "create", "helper", "--secret-key-file", s.file(t, password), "--policy", "sees-ann")

	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.visit("#/groups/staff")
	b.press("Add home folders")
	b.fill("Bucket", "homes")
	b.press("Add")
	b.see("There is no bucket homes")
	b.review("home-folders-unknown-bucket")
	b.fill("Bucket", "home")
	b.press("Add")
	b.see("Added. Each member")
	b.openFolder("home", "")
	b.see("Home folder of ann")
	b.see("Home folder of ben")
	b.review("home-folders-owners")
	b.press("Sign out")

	b.signIn("helper", password)
	b.see("Needs attention")
	b.openFolder("home", "")
	b.see("Home folder of ann")
	if text := b.run(`return document.body.innerText`).(string); !strings.Contains(text, folders["ben"]) || strings.Contains(text, "of ben") {
		t.Errorf("a caller who can read only ann sees: %s", text)
	}
	b.press("Sign out")

	b.signIn("ben", password)
	b.see("Hello, ben")
	b.run(`location.hash = "#/buckets/home"`)
	b.see("ben.txt")
	b.review("home-folders-own")
}
