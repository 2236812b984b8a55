package setup

import (
	"crypto/rand"
	"encoding/pem"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/doorward/doorward/cluster/enrol"
	"github.com/doorward/doorward/cmd/doorward/config"
)

// host is the file system of a host.
type host fstest.MapFS

const (
	gatewayMember = "/var/lib/doorward-gateway/member.pem"
	storeLog      = "/var/lib/doorward/raft.db"
)

// newHost returns a host with the package's settings, and with the input files of the tests in /root.
func newHost(t *testing.T) host {
	h := host{}
	for _, name := range []string{"server.yaml", "gateway.yaml"} {
		text, err := os.ReadFile("../../../deploy/config/" + name)
		if err != nil {
			t.Fatal(err)
		}
		h.put(settingsDir+name, string(text))
	}
	for _, name := range []string{"a", "b", "ca"} {
		h.put("/root/"+name+".crt", encodePEM("CERTIFICATE", name))
		h.put("/root/"+name+".key", "secret of "+name)
	}
	for _, path := range []string{"/srv/data/a", "/root/trial/node/lock", "/root/trial/root.key", "/root/trial/s3/a", "/root/trial/backend/a"} {
		h.put(path, "x")
	}
	return h
}

func encodePEM(kind, content string) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: []byte(content)}))
}

func (h host) put(path, content string) { h[path[1:]] = &fstest.MapFile{Data: []byte(content)} }

func (h host) get(path string) string {
	content, _ := fs.ReadFile(fstest.MapFS(h), path[1:])
	return string(content)
}

func (h host) replace(t *testing.T, path, old, fresh string) {
	t.Helper()
	if !strings.Contains(h.get(path), old) {
		t.Fatalf("%s has no %q", path, old)
	}
	h.put(path, strings.Replace(h.get(path), old, fresh, 1))
}

func (h host) tryPlan(o Options) (*plan, error) {
	return makePlan(fstest.MapFS(h), &o, func() string { return "secret " + rand.Text() })
}

func (h host) plan(t *testing.T, o Options) *plan {
	t.Helper()
	p, err := h.tryPlan(o)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// write fails the test if a secret would replace a file, or any file a key.
func (h host) write(t *testing.T, files []file) {
	t.Helper()
	for _, f := range files {
		if _, exists := h[f.path[1:]]; exists && !f.isRenewal && (f.owner != "" || strings.HasPrefix(h.get(f.path), "secret")) {
			t.Errorf("%s is replaced", f.path)
		}
		h.put(f.path, string(f.content))
		if f.isRemoved {
			delete(h, f.path[1:])
		}
	}
}

// finish writes the files of a run, and the files that its services create.
func (h host) finish(t *testing.T, o Options) *plan {
	t.Helper()
	p := h.plan(t, o)
	h.write(t, p.files)
	if p.hasNode() {
		h.put(storeLog, "")
		h.put("/var/lib/doorward/tls/member.pem", "")
		h.put(enabledUnitsDir+nodeUnit, "")
	}
	if p.hasGateway() {
		h.put(gatewayMember, "")
		h.put(enabledUnitsDir+gatewayUnit, "")
	}
	done := p.record
	done.Restart = nil
	done.IsProvisioned = p.isFirstHost()
	done.IsTrialCopied = p.Trial != ""
	h.write(t, []file{done.encode()})
	return p
}

func (h host) expect(t *testing.T, path string, want map[string]string) {
	t.Helper()
	formats := map[string]format{serverFile: config.ServerFormat, gatewayFile: config.GatewayFormat, clientFile: variables{"export "}}
	got, err := formats[path].Values([]byte(h.get(path)))
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range want {
		if got[name] != value {
			t.Errorf("%s: %s is %q, want %q", path, name, got[name], value)
		}
	}
}

var (
	builtin  = Options{Storage: Storage{Builtin: true}}
	shared   = Options{Storage: Storage{Shared: "/srv/data"}}
	existing = Options{Storage: Storage{Backend: "https://minio:9000"}, BackendKeyFile: "/root/a.key", Region: "eu-west-1"}
	trial    = Options{Trial: "/root/trial"}
	asNode   = withJoin(withTLS(Options{EncryptionKeyFile: "/root/ca.key"}, "a"))
)

func withTLS(o Options, name string) Options {
	o.Host = name + ".example.org"
	o.CertificateFile = "/root/" + name + ".crt"
	o.KeyFile = "/root/" + name + ".key"
	o.CAFile = "/root/ca.crt"
	return o
}

func withJoin(o Options) Options {
	o.Join = []string{"store-1", "store-2:9471"}
	o.Token, _ = enrol.NewToken(strings.Repeat("ab", 32)).Reveal()
	return o
}

var installations = map[string]Options{
	"built-in": builtin, "shared": shared, "existing": existing, "trial": trial, "TLS": withTLS(builtin, "a"),
	"node": asNode, "gateway": withJoin(withTLS(existing, "a")),
}

func TestWithoutACertificateEverythingListensOnLoopback(t *testing.T) {
	h := newHost(t)
	h.finish(t, Options{Host: "s3.example.org", Storage: existing.Storage, BackendKeyFile: "/root/a.key"})
	h.expect(t, serverFile, map[string]string{"listen": "127.0.0.1:8470", "peer.listen": "127.0.0.1:8471", "s3_url": "http://127.0.0.1:8080"})
	h.expect(t, gatewayFile, map[string]string{"listen": "127.0.0.1:8080", "http": "127.0.0.1:8476", "store": "http://127.0.0.1:8470", "backend": "https://minio:9000"})
}

func TestANewHostNameChangesEveryAddress(t *testing.T) {
	h := newHost(t)
	h.finish(t, builtin)
	h.finish(t, withTLS(Options{}, "a"))
	p := h.finish(t, withTLS(Options{}, "b"))
	h.expect(t, serverFile, map[string]string{"listen": ":8470", "s3_url": "https://b.example.org", "peer.advertise": "b.example.org:8471"})
	h.expect(t, gatewayFile, map[string]string{
		"listen": ":443", "store": "https://b.example.org:8470", "console": "https://b.example.org:8470", "store_authorities": "/etc/doorward/ca.crt",
	})
	h.expect(t, clientFile, map[string]string{"DOORWARD_ENDPOINT": "https://b.example.org:8470"})
	for path, f := range h {
		if strings.Contains(strings.ReplaceAll(string(f.Data), settingsDir+"a.", ""), "a.example.org") {
			t.Errorf("%s has the previous name", path)
		}
	}
	if h.get(p.server.TLS.Key) != "secret of b" || len(p.edits) > 0 || !slices.Equal(p.record.Restart, []string{nodeUnit, gatewayUnit}) {
		t.Errorf("key %s, edits %q, restarts %q", p.server.TLS.Key, p.edits, p.record.Restart)
	}
}

func TestAHostJoinsAsNodeAndThenAsGateway(t *testing.T) {
	h := newHost(t)
	gateway := h.get(gatewayFile)
	h.finish(t, asNode)
	h.expect(t, serverFile, map[string]string{"init": "", "join": "store-1:8471,store-2:9471"})
	if h.get(encryptionFile) != "secret of ca" || h.get(gatewayFile) != gateway {
		t.Error("the node lacks its key, or has changed the gateway")
	}
	h.finish(t, withJoin(shared))
	h.expect(t, gatewayFile, map[string]string{
		"nodes": "store-1:8471,store-2:9471", "store": "https://a.example.org:8470,https://store-1:8470,https://store-2:8470",
		"backend": "unix:///run/doorward-s3/srv-data.sock",
	})
}

func TestASecondRunChangesNothing(t *testing.T) {
	for name, first := range installations {
		for _, second := range []Options{first, {}} {
			h := newHost(t)
			h.finish(t, first)
			p := h.plan(t, second)
			if len(p.files) != 2 || len(p.edits)+len(p.notes)+len(p.record.Restart) > 0 { // the record, twice
				t.Errorf("%s:\n%s", name, (&run{plan: p, options: &Options{}}).describePlan())
			}
		}
	}
}

func TestARunContinuesAfterEveryFile(t *testing.T) {
	for name, o := range installations {
		checkInterruptions(t, name, newHost(t), o)
	}
	h := newHost(t)
	h.finish(t, builtin)
	checkInterruptions(t, "TLS is added", h, withTLS(Options{}, "a"))
}

// checkInterruptions compares each interrupted and repeated run with a complete one. Once the choices are recorded, the
// repetition has only the token.
func checkInterruptions(t *testing.T, name string, before host, o Options) {
	whole := maps.Clone(before)
	complete := whole.finish(t, o)
	for n := range len(complete.files) + 1 {
		h := maps.Clone(before)
		h.write(t, complete.files[:n])
		again := o
		if h.get(recordFile) != before.get(recordFile) {
			again = Options{Token: o.Token}
		}
		p := h.finish(t, again)
		if len(p.edits) > 0 || !slices.Equal(p.record.Restart, complete.record.Restart) {
			t.Errorf("%s, after %d files: edits %q, restarts %q", name, n, p.edits, p.record.Restart)
		}
		for path := range whole {
			if want := whole.get("/" + path); h[path] == nil || h.get("/"+path) != want && !strings.Contains(want, "secret ") {
				t.Errorf("%s, after %d files: %s differs", name, n, path)
			}
		}
	}
}

func TestAnEditStaysUntilItsSettingMustChange(t *testing.T) {
	h := newHost(t)
	h.finish(t, builtin)
	h.replace(t, gatewayFile, "store: http://127.0.0.1:8470", "store: http://localhost:8470\nlog_level: debug # why")
	edited := h.get(gatewayFile)
	if p := h.finish(t, Options{}); len(p.edits) > 0 || len(p.notes) != 1 || h.get(gatewayFile) != edited {
		t.Errorf("edits %q, notes %q", p.edits, p.notes)
	}
	p := h.finish(t, withTLS(Options{}, "a"))
	if len(p.edits) != 1 || !strings.Contains(p.edits[0], `store is "http://localhost:8470"`) {
		t.Errorf("edits %q", p.edits)
	}
	if h.get(gatewayFile+".before-setup") != edited || !strings.Contains(h.get(gatewayFile), "log_level: debug # why") {
		t.Error("the old file or the other edit is lost")
	}
	for answer, isConfirmed := range map[string]bool{"y": true, "": false, "no": false} {
		if err := confirmEdits(&script{answer}, p.edits); (err == nil) != isConfirmed {
			t.Errorf("answer %q: %v", answer, err)
		}
	}
	if confirmEdits(nil, p.edits) == nil {
		t.Error("an edit is changed without a terminal")
	}
}

func TestTheValuesOfAHostThatWasSetUpByHandAreEdits(t *testing.T) {
	h := newHost(t)
	h.put(enabledUnitsDir+gatewayUnit, "")
	h.put(backupEnvFile, "DOORWARD_ENDPOINT=https://old:8470\n")
	edits := strings.Join(h.plan(t, shared).edits, "\n")
	for _, want := range []string{`backend is "http://127.0.0.1:9000"`, `listen is ":8080"`, "DOORWARD_ENDPOINT is"} {
		if !strings.Contains(edits, want) {
			t.Errorf("no %s in:\n%s", want, edits)
		}
	}
}

func TestANewStoreIsProvisionedButAMissingDiskIsNot(t *testing.T) {
	h := newHost(t)
	h.finish(t, trial)
	maps.DeleteFunc(h, func(path string, _ *fstest.MapFile) bool { return strings.HasPrefix(path, "var/lib/doorward/") })
	if p := h.plan(t, Options{}); p.record.IsProvisioned || p.needsTrialCopy() {
		t.Errorf("after an uninstallation: %+v", p.record)
	}
	h.put(membershipFile, "x")
	if p := h.plan(t, Options{}); !p.record.IsProvisioned || p.needsTrialCopy() {
		t.Errorf("with a missing disk: %+v", p.record)
	}
}

func TestARenewedCertificateGoesToThePathsOfTheSettings(t *testing.T) {
	renewal := Options{CertificateFile: "/root/b.crt", KeyFile: "/root/b.key"}
	for _, first := range []string{"TLS", "node", "gateway"} {
		h := newHost(t)
		before := h.finish(t, installations[first])
		h.put("/root/b.crt", encodePEM("PRIVATE KEY", "b")+encodePEM("CERTIFICATE", "b"))
		checkInterruptions(t, first, h, renewal)
		p := h.finish(t, renewal)
		for path, want := range map[string]string{
			before.Certificate: encodePEM("CERTIFICATE", "b"), before.Key: "secret of b",
			settingsDir + "previous-tls.crt": encodePEM("CERTIFICATE", "a"), settingsDir + "previous-tls.key": "secret of a",
		} {
			if h.get(path) != want {
				t.Errorf("%s: %s is %q", first, path, h.get(path))
			}
		}
		if shown := (&run{plan: p, options: &renewal}).describePlan(); len(p.record.Restart) > 0 || strings.Contains(shown, "secret of") {
			t.Errorf("%s: restarts %q\n%s", first, p.record.Restart, shown)
		}
	}
}

func TestAnEditedListenAddressIsHonored(t *testing.T) {
	for _, row := range []struct {
		before, options     Options
		edited, listen, url string
		edits               int
	}{
		{options: withTLS(builtin, "a"), edited: ":8443", listen: ":8443", url: "https://a.example.org:8443"},
		{options: builtin, edited: "10.0.0.1:9100", listen: "10.0.0.1:9100", url: "http://10.0.0.1:9100"},
		{before: withTLS(builtin, "a"), edited: ":8080", listen: ":8080", url: "https://a.example.org:8080"},
		{before: builtin, options: withTLS(builtin, "a"), edited: ":8443", listen: ":8443", url: "https://a.example.org:8443"},
		{before: builtin, options: withTLS(builtin, "a"), edited: "127.0.0.1:9090", listen: ":9090", url: "https://a.example.org:9090", edits: 1},
	} {
		h := newHost(t)
		if row.before.Builtin {
			h.finish(t, row.before)
		}
		text, _ := config.GatewayFormat.Set([]byte(h.get(gatewayFile)), "listen", row.edited)
		h.put(gatewayFile, string(text))
		if p := h.finish(t, row.options); len(p.edits) != row.edits {
			t.Errorf("%s: edits %q", row.edited, p.edits)
		}
		h.finish(t, Options{})
		h.expect(t, gatewayFile, map[string]string{"listen": row.listen})
		h.expect(t, serverFile, map[string]string{"s3_url": row.url})
	}
}

func TestOnlyANewFileServerGetsOptions(t *testing.T) {
	for _, row := range []struct {
		options          Options
		path, before, is string
		isEnabled        bool
	}{
		{options: shared, path: sharedEnvFile, is: "OPTIONS=--read-links --expire-uploads 7d\n"},
		{options: builtin, path: objectsEnvFile, is: "OPTIONS=--expire-uploads 7d\n"},
		{options: shared, path: sharedEnvFile, before: "OPTIONS=\n", is: "OPTIONS=\n"},
		{options: shared, path: sharedEnvFile, isEnabled: true},
	} {
		h := newHost(t)
		if row.before != "" {
			h.put(row.path, row.before)
		}
		if row.isEnabled {
			h.put(enabledUnitsDir+"doorward-s3@srv-other.service", "")
		}
		h.finish(t, row.options)
		if h.get(row.path) != row.is {
			t.Errorf("%+v: got %q", row, h.get(row.path))
		}
	}
}

func TestSecretsAreOnlyInPrivateFiles(t *testing.T) {
	for name, o := range installations {
		p := newHost(t).plan(t, o)
		public := (&run{plan: p, options: &Options{}}).describePlan()
		for _, f := range p.files {
			if f.owner == "" && !strings.HasSuffix(f.path, ".yaml") { // whose comments the description omits
				public += string(f.content)
			}
		}
		if strings.Contains(public, "secret ") || strings.Contains(public, "doorward-join-") || !strings.Contains(public, "  listen: ") {
			t.Errorf("%s:\n%s", name, public)
		}
	}
}

func TestARunThatCouldDoHarmIsRejected(t *testing.T) {
	otherKey := existing
	otherKey.BackendKeyFile = "/root/b.key"
	nodeAndGateway := asNode
	nodeAndGateway.Storage = shared.Storage
	for _, row := range []struct {
		want    string
		before  *Options
		has     string
		options Options
	}{
		{want: "replaces no key", before: &existing, options: otherKey},
		{want: "replaces no key", has: encryptionFile, options: asNode},
		{want: "already has a store", has: storeLog, options: asNode},
		{want: "already has a store", before: &existing, options: withJoin(Options{})},
		{want: "already has a store", has: storeLog, options: trial},
		{want: "already has a store", has: membershipFile, options: trial},
		{want: "replaces no store", before: &trial, options: Options{Trial: "/root/other"}},
		{want: "replaces no objects", has: objectsDir + "/s3/a", options: trial},
		{want: "has no store", options: Options{Trial: "/srv/data"}},
		{want: "would become unreachable", before: &builtin, options: shared},
		{want: "leave no storage", before: &existing, options: removeOld},
		{want: "needs --builtin or --shared", before: &builtin, options: adding(existing)},
		{want: "with other storage", before: &builtin, options: adding(builtin)},
		{want: "with other storage", options: adding(builtin)},
		{want: "cannot share them", before: new(withJoin(existing)), options: adding(builtin)},
		{want: "not a directory", before: &existing, options: adding(Options{Storage: Storage{Shared: "/srv/missing"}})},
		{want: "cannot share them", options: withJoin(builtin)},
		{want: "admits one member", options: nodeAndGateway},
		{want: "needs a certificate", options: withJoin(Options{EncryptionKeyFile: "/root/ca.key"})},
		{want: "is for a gateway", before: &asNode, options: Options{TrustedProxies: []string{"10.0.0.1"}}},
		{want: "name its nodes", options: Options{Storage: shared.Storage, Token: "x"}},
		{want: "a token begins with", options: Options{Storage: shared.Storage, Join: []string{"a"}, Token: "x\nA=b"}},
		{want: "not a directory", options: Options{Storage: Storage{Shared: "/srv/missing"}}},
		{want: "without scheme and port", options: Options{Storage: shared.Storage, Host: "https://a"}},
		{want: "--backend is", options: Options{Storage: Storage{Backend: "minio:9000"}}},
		{want: "s3_url is", options: Options{Storage: shared.Storage, S3URL: "a"}},
		{want: "does not exist", options: withTLS(builtin, "c")},
		{want: "delete the file", has: recordFile, options: builtin},
	} {
		h := newHost(t)
		if row.before != nil {
			h.finish(t, *row.before)
		}
		if row.has != "" {
			h.put(row.has, "x")
		}
		if _, err := h.tryPlan(row.options); err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%+v: got %v, want %q", row.options, err, row.want)
		}
	}
}

// script is a terminal with prepared answers.
type script []string

func (s *script) Ask(prompt string) (string, error) {
	if len(*s) == 0 {
		return "", errors.New("unexpected prompt: " + prompt)
	}
	answer := (*s)[0]
	*s = (*s)[1:]
	return answer, nil
}

func (s *script) AskSecret(prompt string) (string, error) { return s.Ask(prompt) }

func TestATerminalSuppliesOnlyWhatIsMissing(t *testing.T) {
	for _, row := range []struct {
		options Options
		answers script
		backend string
	}{
		{Options{}, script{"a.example.org", "/root/a.crt", "/root/a.key", "", "9", "1", "http://minio:9000", "y", "id", "key"}, "http://minio:9000"},
		{Options{}, script{"", "4", "/root/trial", ""}, "http://127.0.0.1:9000"},
		{Options{Storage: shared.Storage, Join: []string{"a"}}, script{asNode.Token}, "unix:///run/doorward-s3/srv-data.sock"},
		// Each wrong answer repeats only its own question.
		{Options{}, script{"https://a", "/root/a.key", "/root/x", "/root/y", "1", "minio:9000", "", "/root/a.crt", "/root/a.key", "", "a", "http://m/a", "http://m", "id", "key"}, "http://m"},
		{Options{}, script{"a", "/root/b.crt", "", "", "3", "/srv/missing", "n", "/srv/data"}, "unix:///run/doorward-s3/srv-data.sock"},
		{Options{}, script{"", "4", "/root", "", "/root/trial"}, "http://127.0.0.1:9000"},
		{Options{Storage: shared.Storage, Join: []string{"a"}}, script{"x", asNode.Token}, "unix:///run/doorward-s3/srv-data.sock"},
		{Options{Host: "b", Join: []string{"a"}, Token: asNode.Token}, script{"", "2", "4", "3", "/srv/data", ""}, "unix:///run/doorward-s3/srv-data.sock"},
		{builtin, nil, "http://127.0.0.1:9000"},
	} {
		h := newHost(t)
		if _, err := h.tryPlan(row.options); (err == nil) != (row.answers == nil) {
			t.Errorf("%+v without a terminal: %v", row.options, err)
		}
		p := &run{options: &row.options, Process: Process{Terminal: &row.answers, NewSecret: rand.Text, Err: io.Discard}}
		err := p.completePlan(fstest.MapFS(h), func() error { return nil })
		if err != nil || len(row.answers) > 0 || p.gateway.Backend != row.backend || (p.gateway.AES256 == "disks_encrypted") != (row.backend == "http://minio:9000") {
			t.Errorf("%+v: %v, with the answers %q left", row.options, err, row.answers)
		}
	}
}

func TestUnitNamesAreEscapedAsBySystemd(t *testing.T) {
	h := newHost(t)
	h.put("/.a/lab-1 ü/x", "")
	p := h.plan(t, Options{Storage: Storage{Shared: "/.a/lab-1 ü"}})
	const name = `\x2ea-lab\x2d1\x20\xc3\xbc`
	if p.fileServerUnit() != "doorward-s3@"+name+".service" || p.gateway.SharedSocket() != "/run/doorward-s3/"+name+".sock" {
		t.Errorf("got %s and %s", p.fileServerUnit(), p.gateway.SharedSocket())
	}
}

func FuzzVariables(f *testing.F) {
	f.Add([]byte("# a\nA=1\nB=2\n A=3"))
	f.Fuzz(func(t *testing.T, text []byte) {
		want, _ := variables{}.Values(text)
		want["A"] = "x"
		edited, _ := variables{}.Set(text, "A", "x")
		if got, _ := (variables{}).Values(edited); !maps.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestOnlyANewInstallationGetsTheNewBackupUser(t *testing.T) {
	for has, want := range map[string]string{"/root/other": "doorward-backup", backupKeyFile: "backup"} {
		h := newHost(t)
		h.put(has, "secret")
		for range 2 {
			p := h.finish(t, builtin)
			if p.backupUser != want || (h.get(backupEnvFile) == "AWS_ACCESS_KEY_ID=doorward-backup\n") == (want == "backup") {
				t.Errorf("with %s: user %s, backup.env %q", has, p.backupUser, h.get(backupEnvFile))
			}
		}
	}
}

func TestAnAdoptedTrialKeepsItsRegion(t *testing.T) {
	for flag, want := range map[string]string{"": "garage", "eu-west-1": "eu-west-1"} {
		h := newHost(t)
		h.put("/root/trial/region", "garage\n")
		options := existing
		options.Trial, options.Region = trial.Trial, flag
		h.finish(t, options)
		h.finish(t, Options{})
		h.expect(t, gatewayFile, map[string]string{"region": want})
		h.expect(t, serverFile, map[string]string{"regions": want})
		h.expect(t, clientFile, map[string]string{"AWS_DEFAULT_REGION": want})
	}
}
