package tenanttest

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// exempt lists the tests that match a recovery but need no tenant, with the reason.
var exempt = map[string]string{
	"TestBackupsThatCannotBeRestored":                  "every restore is rejected",
	"TestAWrongKeyIsFoundOutWithoutARootUsersKey":      "the restore is rejected",
	"TestRestoreVerifiesTheMACOfABackup":               "a unit test of Restore, which starts no restored node",
	"TestARemovedNodeCannotRecoverBesideTheStore":      "the recovery is rejected",
	"TestABackupFromBeforeANewAuthorityFindsTheQuorum": "the restore is rejected",
	"TestADrillIsIsolatedWhateverItsSettings":          "a drill serves no sidecars",
	"TestOldestDataIsRecovered":                        "the oldest data has no tenants",
	"TestOldestDataIsTakenOver":                        "the oldest data has no tenants",
	"TestOldestBackupIsRestored":                       "the oldest data has no tenants",
	"e2e/fleet/delayed_test.go":                        "restores only to get a store of an old cluster version",
	"e2e/fleet/week_test.go":                           "it checks served and revoked keys at its own gateways after each step",
	"e2e/backends/node_test.go":                        "its callers check tenants at their own gateways",
	"e2e/fleet/archive_test.go":                        "it uses a restore only to load records into one released node",
	"e2e/fleet/released_test.go":                       "upgrade tests, which use a restore only to load records into released builds",
}

var (
	// recovers matches a recovery in Go, including the helpers of clustertest, or a command of the CLI.
	recovers = regexp.MustCompile(`(?m)(^|[^.\w]|cluster\.)(Restore|Recover)\(|\.Recover\(\)|\.(mustRestore|restore)\(backup\)|Takeover\.(TakeOver|Rejoin|Keep)\(|` +
		`"(cluster|backup)", "(recover|takeover|rejoin|keep|restore)"|^exec doorward (cluster|backup) (recover|takeover|rejoin|keep|restore)\b`)
	runsStores        = regexp.MustCompile(`^\.\./\.\./(cluster|store|cmd|e2e|kubernetes|embed|gateway|sidecar)/`)
	restoresOneRecord = regexp.MustCompile(`(?m)^.* restore (.*--only .*|--help)$`)
	checksTenant      = regexp.MustCompile(`(?m)\btenant\.Check\(|\.tenantWorks\(|^tenant check$`)
	function          = regexp.MustCompile(`(?ms)^func (?:\([^)]*\) )?(\w+).*?^}$`)
)

// TestEveryRecoveryTestChecksATenant reads each test function and CLI script. Of a file in which a helper recovers, it only
// requires that the file checks a tenant.
func TestEveryRecoveryTestChecksATenant(t *testing.T) {
	found := map[string]bool{}
	check := func(name, recovery, scope string) {
		if !recovers.MatchString(recovery) {
			return
		}
		found[name] = true
		if exempt[name] == "" && !checksTenant.MatchString(scope) {
			t.Errorf("%s recovers a store without a tenant: start one before the recovery, and check it afterwards", name)
		}
	}
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.Name() == ".git" && d.IsDir() {
			return cmp.Or(err, fs.SkipDir)
		}
		path = filepath.ToSlash(path)
		isScript := strings.HasSuffix(filepath.Dir(path), "cmd/doorward/testdata") && strings.HasSuffix(path, ".txt")
		if !isScript && (!strings.HasSuffix(path, "_test.go") || !runsStores.MatchString(path)) {
			return nil
		}
		content, err := os.ReadFile(path)
		text := string(content)
		if isScript {
			check(path, restoresOneRecord.ReplaceAllString(text, ""), text)
			return err
		}
		for _, f := range function.FindAllStringSubmatch(text, -1) {
			if strings.HasPrefix(f[1], "Test") {
				check(f[1], f[0], f[0])
			} else {
				check(strings.TrimPrefix(path, "../../"), f[0], text)
			}
		}
		return err
	})
	if err != nil || len(found) < 20 {
		t.Fatalf("found %d recovery tests: %v", len(found), err)
	}
	for name := range exempt {
		if !found[name] {
			t.Errorf("%s is no recovery test: remove it from the list", name)
		}
	}
}
