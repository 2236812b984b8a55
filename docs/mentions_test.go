package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// releasedLinks are the paths in the messages, help, units and charts of releases, and in their code. Each has texts
// that its page must contain, because the page covers the topic for which the path was printed, or links to it.
var releasedLinks = map[string][]string{
	"accounts.md#limits-and-quotas":   nil,
	"backups.md":                      nil,
	"cluster.md":                      nil,
	"federation.md":                   {"](ldap.md)"},
	"identities.md":                   nil,
	"install.md":                      nil,
	"kubernetes-access.md":            nil,
	"kubernetes.md":                   {"s3.behindGateway", "](kubernetes-access.md)", "deploy/kubernetes/README.md"},
	"load-balancer.md":                {"gateway.trustedProxies"},
	"move-bucket.md":                  nil,
	"operate.md":                      {"](backups.md)"},
	"policies.md":                     nil,
	"production.md":                   {"/var/lib/doorward-objects"},
	"protocol.md":                     {"](reference/protocol.md)"},
	"s3-servers.md":                   {"](sidecars.md)"},
	"several-servers.md":              nil,
	"shared-files.md":                 {"doorward-s3@"},
	"sidecars.md":                     nil,
	"sign-in.md":                      {"](ldap.md)"},
	"temporary-credentials.md":        {"](ldap.md)", "## OpenID Connect"},
	"verify-download.md":              nil,
	"reference/api.md":                nil,
	"reference/compare-policies.md":   nil,
	"reference/gateway.md#s3-servers": nil,
	"reference/manual-setup.md":       nil,
	"reference/protocol.md":           {"sidecar/protocol/README.md"},
	"reference/s3-operations.md":      nil,
	"reference/settings.md":           nil,
	"reference/signatures.md":         nil,
	"reference/status.md":             nil,
	"reference/upgrades.md":           {"bucket assign", "switch-server.yaml", "](old-releases.md)"},

	"reference/upgrades.md#buckets-without-an-owner": {"bucket assign --rest"},
}

func TestLinksThatReleasesPrintLeadToTheirTopic(t *testing.T) {
	for path, topics := range releasedLinks {
		if !isInManual(t, path) {
			t.Errorf("a release prints docs/%s, which does not exist", path)
			continue
		}
		page, _, _ := strings.Cut(path, "#")
		for _, topic := range topics {
			if !strings.Contains(text(t, page), topic) {
				t.Errorf("docs/%s lacks %q, for which a release prints its path", page, topic)
			}
		}
	}
}

// mention matches a path of the manual, unless it is part of a web address.
var mention = regexp.MustCompile(`(?:https?://\S*)?\bdocs/([\w/-]+\.md(?:#[\w-]+)?)`)

func TestPagesThatCodeAndDeployFilesMentionExist(t *testing.T) {
	names := []string{"../Makefile", "../Dockerfile"}
	for _, extension := range []string{".go", ".js", ".py", ".c", ".h", ".sh", ".tmpl"} {
		names = append(names, files(t, extension)...)
	}
	names = append(names, deployFiles(t)...)
	slices.Sort(names)
	mentions := 0
	for _, name := range slices.Compact(names) {
		if strings.Contains(name, "node_modules") {
			continue
		}
		for _, found := range mention.FindAllStringSubmatch(text(t, name), -1) {
			mentions++
			if !strings.HasPrefix(found[0], "http") && !isInManual(t, found[1]) {
				t.Errorf("%s mentions %s, which does not exist", name, found[0])
			}
		}
	}
	if mentions < 50 {
		t.Errorf("only %d mentions were found", mentions)
	}
}

func deployFiles(t *testing.T) (names []string) {
	t.Helper()
	err := filepath.WalkDir("../deploy", func(path string, entry os.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			names = append(names, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// isInManual reports whether a page exists below docs, with its heading if the path has an anchor.
func isInManual(t *testing.T, path string) bool {
	t.Helper()
	page, anchor, _ := strings.Cut(path, "#")
	_, err := os.Stat(page)
	return err == nil && (anchor == "" || headings(t, page)[anchor])
}
