package console

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// addEarlierHours adds sample traffic to the responses of the store, which is only seconds old.
const addEarlierHours = `
	const send = window.fetch, hour = 3600000, last = Math.floor(Date.now() / hour);
	const counts = [610, 540, 420, 260, 180, 150, 120, 940, 880, 140, 110, 130, 210, 380, 620, 790, 850, 810, 560, 730, 860, 820, 700];
	window.fetch = async (url, options) => {
		const response = await send(url, options);
		if (!url.startsWith("/v1/usage")) return response;
		const body = await response.json();
		body.usage.push(...counts.map((requests, i) => ({ requests, time: new Date((last - counts.length + i) * hour).toISOString() })));
		return new Response(JSON.stringify(body), response);
	}`

// TestHomeShowsTrafficStorageAndTheDisk also takes the picture of the manual.
func TestHomeShowsTrafficStorageAndTheDisk(t *testing.T) {
	tier.Long(t, tier.Console)
	dir := shortTempDir(t)
	s := start(t, "--s3", "--data", dir, "--gateway", "127.0.0.1:0")
	s.doorward(t, "user", "create", "nora", "--secret-key-file", s.file(t, password), "--policy", "administrator")
	nora := s.asUser("nora")
	for bucket, files := range map[string]int{"backups": 412, "datasets": 236, "photos": 97, "invoices": 18} {
		nora.object(t, "PUT", bucket, "", "")
		createSparseFiles(t, filepath.Join(dir, "s3", bucket), files)
		nora.object(t, "PUT", bucket+"/2026/summary.csv", "", "text")
	}
	for _, command := range []string{
		"user create lena --secret-key-file " + s.file(t, password),
		"group create editors",
		"group add editors lena",
		"group grant editors --bucket photos --access read,write",
	} {
		nora.doorward(t, strings.Fields(command)...)
	}
	if response, _ := s.asUser("lena").send(t, "GET", "invoices/2026/summary.csv", "", ""); response.StatusCode != http.StatusForbidden {
		t.Fatal(response.Status)
	}
	wait.Until(t, "the buckets are measured", func() bool {
		list := s.doorward(t, "bucket", "list", "--output", "json")
		return !strings.Contains(list, `"objects": 0`) && strings.Count(list, `"objects"`) >= 4
	})
	b := open(t, s.Endpoint)
	b.signIn("nora", password)
	b.visit("#/users")
	b.run(addEarlierHours)
	b.press("Home")
	for _, text := range []string{"in 4 buckets", "free", "lena tried to download", "All changes"} {
		b.see(text)
	}
	b.photograph("home")
	b.review("home-in-use")
}

func createSparseFiles(t *testing.T, dir string, count int) {
	for n := range count {
		name := filepath.Join(dir, fmt.Sprint(n))
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(name, 40e6); err != nil {
			t.Fatal(err)
		}
	}
}
