package kubernetes

import (
	"cmp"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path"
	"reflect"
	"strings"
	"testing"
	"time"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/wait"
)

func requireNoError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func renderS3(t *testing.T, s3 string) (_ apps.StatefulSetSpec, notes string) {
	t.Helper()
	texts, err := Render(chart, "doorward", "doorward", values(t, "s3: "+s3))
	requireNoError(t, err)
	m, err := Objects(map[string]string{"s3": texts["s3/server.yaml"]})
	requireNoError(t, err)
	return m.StatefulSets[0].Spec, texts["NOTES.txt"]
}

func TestChartChangesTheImmutableClaimsOnlyWithTheServer(t *testing.T) {
	const versitygw = `{server: versitygw, behindGateway: true}`
	released, _ := renderS3(t, versitygw)
	for s3, isVersitygw := range map[string]bool{`{server: null}`: false, versitygw: true, `{server: builtin}`: false} {
		spec, notes := renderS3(t, s3)
		if same := reflect.DeepEqual(spec.VolumeClaimTemplates, released.VolumeClaimTemplates); same != isVersitygw {
			t.Errorf("%s: the claim templates equal versitygw's: %v", s3, same)
		}
		if warns := strings.Contains(notes, "lose acknowledged uploads"); warns != isVersitygw {
			t.Errorf("%s: the notes warn of lost uploads: %v", s3, warns)
		}
	}
}

// serverCommand returns the S3 server of a pod as a local process, with another address and volume.
func serverCommand(t *testing.T, c core.Container, address, volume string) *exec.Cmd {
	command := exec.CommandContext(t.Context(), path.Join("../../bin", append(c.Command, c.Name)[0]))
	for _, arg := range c.Args {
		command.Args = append(command.Args, strings.NewReplacer("127.0.0.1:7071", address, "/objects", volume).Replace(arg))
	}
	environment := map[string]string{}
	for _, v := range c.Env {
		environment[v.Name] = strings.ReplaceAll(cmp.Or(v.Value, "root-secret"), "$(ROOT_SECRET_KEY)", environment["ROOT_SECRET_KEY"])
		command.Env = append(command.Env, v.Name+"="+environment[v.Name])
	}
	return command
}

func TestChartSwitchesAVolumeFromVersitygwToTheBuiltInServer(t *testing.T) {
	volume := t.TempDir()
	address, err := freeport.Address()
	requireNoError(t, err)
	server := func(s3 string) *exec.Cmd {
		spec, _ := renderS3(t, s3)
		return serverCommand(t, spec.Template.Spec.InitContainers[0], address, volume)
	}
	start := func(command *exec.Cmd) (stop func()) {
		command.Stderr = t.Output()
		requireNoError(t, command.Start())
		wait.Until(t, "the server listens", func() bool {
			conn, err := net.Dial("tcp", address)
			return err == nil && conn.Close() == nil
		})
		return func() {
			command.Process.Kill()
			command.Wait()
		}
	}
	send := func(method, path, body string) string {
		request, err := http.NewRequest(method, "http://"+address+path, strings.NewReader(body))
		requireNoError(t, err)
		request.Close = true
		request.Header.Set("X-Amz-Meta-Method", method)
		key := sigv4.Credentials{AccessKeyID: "nobody", Secret: "root-secret"}
		requireNoError(t, sigv4.Sign(request, key, "us-east-1", sigv4.S3, sigv4.HexBody([]byte(body)), iam.At(time.Now())))
		response, err := http.DefaultClient.Do(request)
		requireNoError(t, err)
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		if err != nil || response.StatusCode != http.StatusOK {
			t.Errorf("%s %s: %s, %v: %s", method, path, response.Status, err, text)
		}
		return response.Header.Get("ETag") + response.Header.Get("X-Amz-Meta-Method") + string(text)
	}

	stop := start(server(`{server: versitygw, behindGateway: true}`))
	send("PUT", "/backend", "") // also the name of the built-in server's metadata
	etag := send("PUT", "/backend/a/b", "content")
	stop()
	if output, err := server(`{server: builtin}`).CombinedOutput(); err == nil || !strings.Contains(string(output), "at its root") {
		t.Fatalf("before the switch: %v: %s", err, output)
	}

	var job batch.Job
	text, err := os.ReadFile("../../deploy/helm/switch-server.yaml")
	requireNoError(t, err)
	requireNoError(t, yaml.UnmarshalStrict(text, &job))
	for range 2 { // a repeated job changes nothing
		words := job.Spec.Template.Spec.Containers[0].Command
		move := exec.Command(words[0], words[1:]...)
		move.Dir = volume
		requireNoError(t, move.Run())
		stop := start(server(`{server: builtin}`))
		if got := send("GET", "/backend/a/b", ""); got != etag+"PUT"+"content" {
			t.Errorf("ETag, metadata and content are %s", got)
		}
		send("PUT", "/backend/a/c", "new")
		stop()
	}
}
