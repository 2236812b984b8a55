package console

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/tier"
)

// strictSite is a node and a gateway with TLS, in front of versitygw.
type strictSite struct {
	*testing.T
	dir, program string
	api, peer    string // addresses of the node
	gateway      string // address for S3 clients
	node         *process.Process
}

const serverTLS = ` --tls-certificate site.crt --tls-key site.key`

// command returns a script as a command in the site's directory. In it, `as NAME` selects the access key in NAME.json.
func (s *strictSite) command(script string) string {
	return strings.Join([]string{
		`set -eu -o pipefail`, `umask 077`, `cd "` + s.dir + `"`, `unset "${!AWS_@}" "${!DOORWARD_@}"`,
		`export HOME=$PWD PATH="` + filepath.Dir(s.program) + `:$PATH" AWS_CA_BUNDLE=$PWD/ca/ca.crt AWS_EC2_METADATA_DISABLED=true`,
		`export DOORWARD_ENDPOINT=https://` + s.api, `GATEWAY=https://` + s.gateway,
		`as() { eval "$(doorward env "$1.json")"; }`,
		`s3() { curl -sS --noproxy '*' --cacert ca/ca.crt --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" ` +
			`-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -w ' %{http_code}' "$GATEWAY/$1" "${@:2}"; }`,
		script,
	}, "\n")
}

// run runs a script, and returns its standard output.
func (s *strictSite) run(script string) string {
	s.Helper()
	out, err := exec.CommandContext(s.Context(), "bash", "-c", s.command(script)).Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		s.Fatalf("%s\n%v: %s%s", script, err, out, failed.Stderr)
	} else if err != nil {
		s.Fatal(err)
	}
	return string(out)
}

func (s *strictSite) want(script, text string) {
	s.Helper()
	if out := s.run(script); !strings.Contains(out, text) {
		s.Errorf("%s\nprints %q, want %q", script, out, text)
	}
}

// serve starts a server, and waits until a script succeeds.
func (s *strictSite) serve(name, flags, isReady string) *process.Process {
	s.Helper()
	server, err := process.Start(s.Context(), filepath.Join(s.dir, name+".log"), nil, "bash", "-c", s.command("exec doorward "+name+" "+flags+serverTLS))
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { _ = server.Stop() }) // the test may have stopped it
	if err := server.Until(s.Context(), func() error { return exec.CommandContext(s.Context(), "bash", "-c", s.command(isReady)).Run() }); err != nil {
		s.Fatal(err)
	}
	return server
}

func (s *strictSite) startNode() {
	s.Helper()
	flags := "--data node --init root.json --encryption-key-file encryption.key --peer-gossip off --s3-url $GATEWAY --listen " + s.api + " --peer-listen " + s.peer
	s.node = s.serve("server", flags, "doorward status --ready")
}

func startStrictSite(t *testing.T) *strictSite {
	t.Helper()
	program, err := filepath.Abs("../../bin/doorward")
	if err != nil {
		t.Fatal(err)
	}
	addresses, err := freeport.Addresses(4)
	if err != nil {
		t.Fatal(err)
	}
	s := &strictSite{T: t, dir: shortTempDir(t), program: program, api: addresses[0], peer: addresses[1], gateway: addresses[2]}
	s.run(`doorward tls init --dir ca; doorward tls issue --dir ca --kind node --name site --host 127.0.0.1`)
	s.startNode()
	s.run(`as root
		doorward user create admin --generate --policy administrator -o json >admin.json
		doorward cluster token create --kind gateway >token
		echo backend:backend-secret >backend.key`)
	flags := "--state gateway --token-file token --store $DOORWARD_ENDPOINT --store-authorities ca/ca.crt --console $DOORWARD_ENDPOINT --backend-key-file backend.key" +
		" --backend " + versitygw(t) + " --nodes " + s.peer + " --listen " + s.gateway + " --http " + addresses[3]
	s.serve("gateway", flags, "doorward status --ready --endpoint http://"+addresses[3])
	return s
}

// harden follows the manual's page, with 127.0.0.1 as the office.
func (s *strictSite) harden() {
	s.Helper()
	page, err := os.ReadFile("../../docs/harden.md")
	if err != nil {
		s.Fatal(err)
	}
	text, script := strings.ReplaceAll(string(page), "203.0.113.0/24", "127.0.0.1/32"), "as admin\n"
	for _, block := range regexp.MustCompile("(?sm)^```(sh|json)\n(.*?)^```$").FindAllStringSubmatch(text, -1) {
		if block[1] == "json" {
			block[2] = "cat >office.json <<'END'\n" + block[2] + "END\n"
		}
		script += block[2]
	}
	s.run(script)
}

func TestADaysWorkOnAStrictSite(t *testing.T) {
	tier.Long(t, tier.Console)
	t.Parallel()
	s := startStrictSite(t)
	b := open(t, "https://"+s.api, "--ignore-certificate-errors")
	s.harden()
	s.want(`as admin; doorward exec -- true 2>&1 || true`, "self_assume")

	// A user gets a shared folder, and reaches it only from the office.
	s.run(`as admin
		doorward bucket create reports
		doorward group create finance
		doorward group grant finance --bucket reports --prefix shared/ --access read,write
		doorward user create dana --generate --group finance -o json >dana.json`)
	s.want(`as dana; s3 reports/shared/q1.txt -X PUT --data-binary draft`, " 200")
	s.want(`as dana; s3 reports/shared/q1.txt --interface 127.0.0.9`, " 403")
	const explain = `as admin; doorward explain --user dana --action s3:GetObject --resource reports/shared/q1.txt`
	s.want(explain, "it depends on aws:SecureTransport, aws:SourceIp")
	s.run(explain + ` --context aws:SourceIp=127.0.0.1 --context aws:SecureTransport=true --expect allowed`)

	s.run(`as dana; doorward service-account create --bucket reports --prefix shared/ --access read -o json >laptop.json`)
	s.want(`as laptop; s3 reports/shared/q1.txt`, "draft 200")

	// A job runs in a role.
	s.run(`as admin
		echo '{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"arn:aws:iam::000000000000:user/admin"}}}' >trust.json
		doorward role create job --trust trust.json --policy readonly`)
	s.want(`as admin; export -f s3; export GATEWAY
		doorward exec --role job -- bash -c 's3 reports/shared/q1.txt -H "x-amz-security-token: $AWS_SESSION_TOKEN"'`, "draft 200")
	s.want(`as admin; doorward session list --user admin`, "role/job")

	// The administrator rotates the own key, and continues with the new one.
	s.run(`as admin; doorward access-key create admin -o json >key.json; mv key.json admin.json`)
	s.run(`as admin; doorward access-key rotate --overlap 0s -o json >next.json`)
	s.want(`as admin; doorward whoami 2>&1 || true`, "InvalidClientTokenId")
	s.run(`mv next.json admin.json`)

	const apply = `as admin; export ETL_SECRET=Correct-Horse-7; doorward apply --file identities`
	s.run(`mkdir identities; echo 'users: [{name: etl, groups: [finance], secret_key: "env:ETL_SECRET"}]' >identities/etl.yaml; ` + apply)
	const export, listKeys = `as admin; doorward export`, `as admin; doorward access-key list etl -o json`
	applied, keys := s.run(export), s.run(listKeys)
	s.run(apply)
	if s.run(export) != applied || s.run(listKeys) != keys || !strings.Contains(applied, `"etl"`) {
		t.Errorf("the second apply has changed the store, which had %s and %s", applied, keys)
	}

	var admin struct {
		ID     string `json:"access_key_id"`
		Secret string `json:"secret_access_key"`
	}
	if err := json.Unmarshal([]byte(s.run("cat admin.json")), &admin); err != nil {
		t.Fatal(err)
	}
	b.signIn(admin.ID, admin.Secret)
	b.see("Needs attention")
	b.openFolder("reports", "shared/")
	b.see("q1.txt")
	b.photograph("strict-files")
	b.run(chooseFiles, []string{"q1.txt", "q2.txt"})
	b.see("Already in this folder: q1.txt")
	b.photograph("strict-replace")
	b.press("Replace")
	b.see("2 files uploaded")
	s.want(`as dana; s3 reports/shared/q1.txt; s3 reports/shared/q2.txt`, "q1.txt 200q2.txt 200")
	b.visit("#/users/admin/sign-in")
	b.see("Role job")
	b.photograph("strict-sessions")

	const everything = export + "; doorward settings show"
	evening := s.run(everything)
	s.run(`as admin; echo a-long-passphrase-for-backups >backup.pass
		doorward backup save store.age --passphrase-file backup.pass
		doorward backup inspect store.age --passphrase-file backup.pass`)
	if err := s.node.Stop(); err != nil {
		t.Fatal(err)
	}
	s.startNode()
	if morning := s.run(everything); morning != evening {
		t.Errorf("after the restart, the store has\n%s\nwant\n%s", morning, evening)
	}
}

func TestAnUploadWarnsIfTheListingNeedsAnotherAddress(t *testing.T) {
	tier.Long(t, tier.Console)
	s := before(t, versitygw(t))
	s.object(t, "PUT", "inbox", "", "")
	s.putFiles(t, "inbox/a.txt", "first")
	s.addUser(t, "dana", `{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::inbox/*"},
		{"Effect":"Allow","Action":["s3:List*","s3:Get*"],"Resource":"*","Condition":{"IpAddress":{"aws:SourceIp":"203.0.113.0/24"}}}`)
	b := open(t, s.Endpoint)
	b.signIn("dana", password)
	b.see("inbox")
	b.openFolder("inbox", "")
	b.photograph("strict-elsewhere")
	b.run(chooseFiles, []string{"a.txt"})
	b.see("You are not allowed to see whether files with these names exist.")
	s.wantFiles(t, "inbox/a.txt", "first")
	b.press("Replace")
	b.see("1 file uploaded")
	s.wantFiles(t, "inbox/a.txt", "a.txt")
}
