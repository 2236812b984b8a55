package console

import (
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/wait"
)

func TestHomeShowsTheDiskSpaceOfTheBuiltInServer(t *testing.T) {
	s := startBuiltIn(t)
	wait.Until(t, "the status has the disk space", func() bool {
		out, _ := s.try("status")
		return strings.Contains(out, " free;")
	})
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Built-in S3 server at gateway " + strings.TrimPrefix(s.Gateway, "http://"))
	if text := b.run(`return document.body.innerText`).(string); !regexp.MustCompile(`\d .B\s+used\s+[\d.]+ .B\s+free`).MatchString(text) {
		t.Errorf("Home lacks the figures:\n%s", text)
	}
	b.photographAll("disk-space")

	b.run(`import("./components/diskspace.js").then(({ diskSpace }) =>
		document.querySelector("main").append(diskSpace(Promise.resolve([{ disk: { gateway: "s3-2" } }]))))`)
	b.see("s3-2: the disk space is unknown")
}
