package config

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/doorward/doorward/internal/textfile/textfiletest"
)

// TestEverySettingIsNamedOnce compares the tables with the fields, so that a new field
// gets its variable and its flag.
func TestEverySettingIsNamedOnce(t *testing.T) {
	named(t, Settings)
	named(t, SidecarSettings)
}

func named[C any](t *testing.T, settings []Setting[C]) {
	t.Helper()
	var fields, names []string
	collect(reflect.TypeFor[C](), "", &fields)
	for _, s := range settings {
		names = append(names, s.Name)
	}
	if got, want := strings.Join(names, " "), strings.Join(fields, " "); got != want {
		t.Errorf("settings\n%s\nfields\n%s", got, want)
	}
}

func collect(of reflect.Type, prefix string, names *[]string) {
	for i := range of.NumField() {
		field := of.Field(i)
		name := prefix + field.Tag.Get("yaml")
		if field.Type.Kind() == reflect.Struct {
			collect(field.Type, name+".", names)
			continue
		}
		*names = append(*names, name)
	}
}

// TestEachSettingReachesItsOwnField sets each setting alone and looks for it in the
// YAML that the result prints as.
func TestEachSettingReachesItsOwnField(t *testing.T) {
	reaches(t, Settings, Default())
	reaches(t, SidecarSettings, DefaultSidecar())
}

func reaches[C any](t *testing.T, settings []Setting[C], defaults C) {
	t.Helper()
	for _, s := range settings {
		text := "true" // fits a string, a list and a bool alike
		if _, number := s.field(&defaults).(*int); number {
			text = "7"
		}
		in, again := defaults, defaults
		origin, err := load(settings, &in, "", func(name string) string {
			if name == s.Variable() {
				return text
			}
			return ""
		}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Value(&in); got != text || origin[s.Name] != s.Variable() {
			t.Errorf("%s is %q from %s, want %q from %s", s.Name, got, origin[s.Name], text, s.Variable())
		}
		printed, err := yaml.Marshal(in)
		if err != nil {
			t.Fatal(err)
		}
		if err := parse(settings, &again, origin, printed, "printed"); err != nil {
			t.Fatal(err)
		}
		if got := s.Value(&again); got != text {
			t.Errorf("%s is %q after a round trip, want %q", s.Name, got, text)
		}
	}
}

func TestSidecarSettingsThatCannotWorkAreRefusedByName(t *testing.T) {
	good := func(change func(*Sidecar)) *Sidecar {
		s := DefaultSidecar()
		s.Nodes = []string{"store-1:8471"}
		change(&s)
		s.Complete("host")
		return &s
	}
	for _, row := range []struct {
		name   string
		change func(*Sidecar)
		want   string
	}{
		{"the defaults with a node are fine", func(*Sidecar) {}, ""},
		{"no node", func(s *Sidecar) { s.Nodes = nil }, "nodes is empty"},
		{"a node with a port that there is not", func(s *Sidecar) { s.Nodes = []string{"store-1:84710"} }, `nodes has "store-1:84710"`},
		{"a node without a port", func(s *Sidecar) { s.Nodes = []string{"store-1"} }, `nodes has "store-1"`},
		{"no certificates to another machine", func(s *Sidecar) { s.Plain = true }, "plain is set"},
		{"a certificate without its key", func(s *Sidecar) { s.Certificate = "c" }, "some of certificate"},
		{"no door at all", func(s *Sidecar) { s.Socket, s.HTTP = "", "" }, "are empty: set at least one"},
		{"HTTP for everybody", func(s *Sidecar) { s.HTTP = ":8475" }, `http is ":8475"`},
		{"an unknown proxy", func(s *Sidecar) { s.Proxy = "squid" }, `proxy is "squid"`},
		{"a proxy without HTTP", func(s *Sidecar) { s.HTTP, s.Proxy = "", "nginx" }, "http is empty"},
		{"two snapshot keys", func(s *Sidecar) { s.SnapshotKey = SnapshotKey{File: "f", Credential: "c"} }, "snapshot_key"},
		{"a snapshot key that is not wanted", func(s *Sidecar) { s.SnapshotKey = SnapshotKey{File: "f", None: true} }, "snapshot_key"},
		{"no allow ever written", func(s *Sidecar) { s.Allows = 0 }, "decision_log_allows"},
		{"host names", func(s *Sidecar) { s.Endpoints = []string{"s3.example.org", "S3:9000", "10.0.0.7", "[::1]:9000"} }, ""},
		{"a URL for a host name", func(s *Sidecar) { s.Endpoints = []string{"https://s3.example.org"} }, `endpoints has "https://s3.example.org": want only a host name`},
		{"no region", func(s *Sidecar) { s.Region = "" }, "region is empty"},
		{"a region in capitals", func(s *Sidecar) { s.Region = "EU-Central-1" }, "clients sign for eu-central-1"},
		{"one where each is accepted", func(s *Sidecar) { s.Region, s.AnyRegion = "EU-Central-1", true }, ""},
		{"an unknown level", func(s *Sidecar) { s.LogLevel = "loud" }, "log_level"},
	} {
		err := good(row.change).Validate()
		if (row.want == "") != (err == nil) || err != nil && !strings.Contains(err.Error(), row.want) {
			t.Errorf("%s: %v, want %q", row.name, err, row.want)
		}
	}
}

// TestAWrongFileSaysWhatWouldBeRight also where YAML has another word for it.
func TestAWrongFileSaysWhatWouldBeRight(t *testing.T) {
	for text, want := range map[string]string{
		"regions: eu-1":                   "[1:10] regions: want a list, such as [eu-1]",
		"regions: eu-1 eu-2":              "want a list, such as [eu-1, eu-2]",
		"Plain_HTTP: true":                "did you mean plain_http?",
		"log-level: info":                 "did you mean log_level?",
		"audit:\n  keep_mib: 10.000":      `[2:13] audit.keep_mib: "10.000" may be a fraction or have a thousands separator`,
		"limits: {requests: 0.5}":         `limits.requests: "0.5" is not a whole number`,
		"data: “/srv/store”":              "[1:7] data: the value “/srv/store” has quotation marks",
		"data: ~/store":                   "data: ~/store is not a path",
		"tls: {key: '${HOME}/key'}":       "tls.key: ${HOME}/key is not a path",
		"lisen: :8470":                    `unknown field "lisen": did you mean listen?`,
		"peer: {certifcate: x}":           `unknown field "certifcate": did you mean peer.certificate?`,
		"peer:\n  listen: x\n  cert: x":   `did you mean peer.certificate?`,
		"tls: {key: x}\ncert: x":          `did you mean tls.certificate?`,
		"encryption_key: root.key":        "[1:17] encryption_key: want the name of a setting here, too, such as {file: VALUE}",
		"log: json":                       `unknown field "log": did you mean log_`,
		"listen: x\n---\nregions: [eu-1]": "line 2: another YAML document begins here",
		"---\n---\nlisten: x":             "line 2: another YAML document begins here",
		"kubernetes: {listen: ':8470'}":   "unknown field \"kubernetes\"\n",
	} {
		l := &Loaded{Server: Default(), Origin: map[string]string{}}
		if err := parse(Settings, &l.Server, l.Origin, []byte(text), "file"); err == nil || !strings.Contains(err.Error()+"\n", want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

func TestAFileWithoutSettingsLeavesTheDefaults(t *testing.T) {
	for _, text := range []string{"", "# listen: x\n", "---\n# all as it is\n", "%YAML 1.2\n---\n...\n", "limits:\n"} {
		got, want := Default(), Default()
		if err := parse(Settings, &got, map[string]string{}, []byte(text), "file"); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
}

func TestBlanksBehindAVariableAreNoPartOfIt(t *testing.T) {
	l, err := Load("", func(name string) string {
		return map[string]string{"DOORWARD_LISTEN": "127.0.0.1:8470\r", "DOORWARD_PLAIN_HTTP": "true \r", "DOORWARD_REGIONS": "eu-1, eu-2\r"}[name]
	}, nil)
	if err != nil || l.Listen != "127.0.0.1:8470" || !l.Plain || strings.Join(l.Regions, "|") != "eu-1|eu-2" {
		t.Errorf("%+v, %v", l, err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("data: node\nroot_key:\n  file: root.key\n")
	f.Add("peer: {listen: ':8471', known: [a, b]}")
	f.Add("data: [")
	f.Fuzz(func(t *testing.T, text string) {
		l := &Loaded{Server: Default(), Origin: map[string]string{}}
		if err := parse(Settings, &l.Server, l.Origin, []byte(text), "fuzz"); err != nil {
			return
		}
		_ = l.Validate()
		for name := range l.Origin {
			if !isSetting(name) {
				t.Errorf("%q set %q, which is no setting", text, name)
			}
		}
	})
}

func isSetting(name string) bool {
	for _, s := range Settings {
		if s.Name == name {
			return true
		}
	}
	return false
}

func TestAFileInEveryFormIsRead(t *testing.T) {
	textfiletest.Each(t, "listen: 127.0.0.1:1\nldap:\n  user_base: ou=Büro\n", func(t *testing.T, file string) {
		l, err := Load(file, func(string) string { return "" }, nil)
		if err != nil || l.LDAP.UserBase != "ou=Büro" || l.Listen != "127.0.0.1:1" {
			t.Errorf("%+v, %v", l, err)
		}
	})
}

// TestNumbersAreWhatTheirAuthorsMean, in files as in variables.
func TestNumbersAreWhatTheirAuthorsMean(t *testing.T) {
	for text, want := range map[string]int{"0365": 365, "365": 365, "365.0": 365, "1_000": 1000, "0x10": 16, "1e3": 1000, "'030'": 30, "+7": 7, "0": 0} {
		l := &Loaded{Server: Default(), Origin: map[string]string{}}
		if err := parse(Settings, &l.Server, l.Origin, []byte("audit: {keep_days: "+text+"}"), "file"); err != nil || l.Audit.KeepDays != want {
			t.Errorf("%s is %d, %v", text, l.Audit.KeepDays, err)
		}
	}
	s := &LoadedSidecar{Sidecar: DefaultSidecar(), Origin: map[string]string{}}
	if err := parse(SidecarSettings, &s.Sidecar, s.Origin, []byte("users: [01001, ann, 1.10]\nname: 007\ngroup: \"0100\"\n"), "file"); err != nil ||
		strings.Join(s.Users, " ") != "01001 ann 1.10" || s.Name != "007" || s.Group != "0100" {
		t.Errorf("%+v, %v", s.Sidecar, err)
	}
	for text, want := range map[string]string{"030": "", "1.000": "may be a fraction or have a thousands separator", "seven": "not a whole number"} {
		l, err := Load("", func(name string) string { return map[string]string{"DOORWARD_AUDIT_KEEP_DAYS": text}[name] }, nil)
		if want == "" && (err != nil || l.Audit.KeepDays != 30) || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("a variable with %s: %v", text, err)
		}
	}
}

// TestQuotationMarksAreNoPartOfAValue: `docker run --env-file` keeps them.
func TestQuotationMarksAreNoPartOfAValue(t *testing.T) {
	for name, value := range map[string]string{"DOORWARD_DATA": `"/var/lib/doorward"`, "DOORWARD_REGIONS": `"eu-central-1"`, "DOORWARD_LISTEN": "':8470'"} {
		_, err := Load("", func(variable string) string { return map[string]string{name: value}[variable] }, nil)
		if err == nil || !strings.Contains(err.Error(), name+": the value "+value+" has quotation marks") {
			t.Errorf("%s: %v", name, err)
		}
	}
	t.Chdir(t.TempDir())
	if err := os.MkdirAll(`"/store"`, 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := Load("", os.Getenv, map[string]string{"data": `"/store"`}); err == nil || !strings.Contains(err.Error(), "the existing data is in /") {
		t.Errorf("a store that is in such a folder: %v", err)
	}
}

func TestRegionsThatNobodySignsForAreRefused(t *testing.T) {
	for region, want := range map[string]string{"us-east-1": "", "RegionOne": "", "garage": "", "my_region.2": "", "us-east-1 eu-central-1": "commas between regions", "'eu-1'": "name of a region", "EU-Central-1": "sign for eu-central-1"} {
		if err := validateRegions("regions", region); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", region, err)
		}
	}
}

func TestAFileOfVariablesIsNoConfiguration(t *testing.T) {
	file := filepath.Join(t.TempDir(), "container.env")
	if err := os.WriteFile(file, []byte("# ours\n\nDOORWARD_LISTEN=:8470\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(file, os.Getenv, nil); err == nil || !strings.Contains(err.Error(), "contains environment variables, not YAML settings") {
		t.Error(err)
	}
}

func TestAnAccessKeyInEveryFormIsRead(t *testing.T) {
	for _, text := range []string{"KEY:secret\n", "[default]\naws_access_key_id = KEY\naws_secret_access_key = secret\n", "[default]\n  aws_access_key_id = KEY\n  aws_secret_access_key = secret\n"} {
		textfiletest.Each(t, text, func(t *testing.T, file string) {
			if got, err := ReadKey("backend_key_file", file); err != nil || got.AccessKeyID != "KEY" || got.Secret != "secret" {
				t.Errorf("%v, %v", got.AccessKeyID, err)
			}
		})
	}
	file := filepath.Join(t.TempDir(), "key")
	for _, text := range []string{`"KEY:secret"`, `KEY:"secret"`} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadKey("backend_key_file", file); err == nil || !strings.Contains(err.Error(), "quotation marks around it") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
