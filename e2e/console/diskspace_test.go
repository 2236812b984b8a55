package console

import (
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

func TestHomeShowsTheDiskSpaceOfTheBuiltInServer(t *testing.T) {
	tier.Long(t, tier.Console)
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

	disk := b.run(`const real = fetch;
		window.fetch = async (path, request) => { // the real figure changes all the time
			const response = await real(path, request);
			return path === "/v1/cluster" ? new Response((await response.text()).replace(/"free_bytes": ?\d+/, '"free_bytes":75000000000')) : response;
		};
		await visit("#/cluster");
		return document.querySelector("[data-title=Disk]").innerText`)
	if !strings.HasSuffix(disk.(string), " 75.0 GB free") {
		t.Errorf("a node with 75,000,000,000 free bytes has: %s", disk)
	}

	b.run(`import("./components/diskspace.js").then(({ diskSpace }) =>
		document.querySelector("main").append(diskSpace(Promise.resolve([{ disk: { gateway: "s3-2" } }]))))`)
	b.see("s3-2: the disk space is unknown")
}
