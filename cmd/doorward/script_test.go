package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"doorward": main})
}

// TestScripts drives the real binary through testdata/*.txt, a file for each
// topic.
func TestScripts(t *testing.T) {
	deploy, err := filepath.Abs("../../deploy")
	if err != nil {
		t.Fatal(err)
	}
	released, err := filepath.Abs("testdata/released") // what the build before this one has stored
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata",
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Setup: func(env *testscript.Env) error {
			running := &stage{}
			env.Values[stageKey{}] = running
			env.Defer(func() { running.end(os.Kill) })
			env.Setenv("HOME", filepath.Join(env.WorkDir, "home"))
			env.Setenv("DEPLOY", deploy)
			env.Setenv("RELEASED", released)
			setUpTenant(env)
			env.Setenv("GOGC", "400") // most commands then exit before their first garbage collection
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"status": status,
			"dev":    startDev,
			"devend": endDev,
			"setenv": setenv,
			"zip":    zipFolder,

			"freeports": freePorts,
			"httpget":   httpGet,
			"webhook":   askWebhook,
			"s3get":     s3Get,
			"tenant":    tenantCommand,

			"interrupted": interrupted,
		},
	})
}

// TestEveryDocumentedCommandIsRun asks that each command of the reference occurs
// in a script.
func TestEveryDocumentedCommandIsRun(t *testing.T) {
	reference, err := os.ReadFile("../../docs/reference/cli.md")
	if err != nil {
		t.Fatal(err)
	}
	names, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(names) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	var scripts strings.Builder
	for _, name := range names {
		script, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		scripts.Write(script)
	}
	commands := 0
	for _, found := range regexp.MustCompile("(?m)^(?:## |\\| `)doorward ([a-z-]+(?: [a-z-]+)*)").FindAllStringSubmatch(string(reference), -1) {
		command := found[1]
		commands++
		// dev runs through the script command of that name. setup reads and changes its host, so e2e/install runs it.
		if command != "dev" && command != "setup" && !strings.Contains(scripts.String(), "doorward "+command) {
			t.Errorf("doorward %s is run by no script", command)
		}
	}
	if commands < 100 {
		t.Errorf("docs/reference/cli.md documents %d commands", commands)
	}
}

// status CODE PROGRAM ARG... runs a program and asks for its exit code. stdout and
// stderr then see its output.
func status(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: status CODE PROGRAM ARG...")
	}
	got := 0
	if err := ts.Exec(args[1], args[2:]...); err != nil {
		ended, ok := errors.AsType[*exec.ExitError](err)
		if !ok {
			ts.Fatalf("%v", err)
		}
		got = ended.ExitCode()
	}
	if fmt.Sprint(got) != args[0] {
		ts.Fatalf("exit status %d, want %s", got, args[0])
	}
}

// stage is what a script has running.
type stage struct {
	dev *exec.Cmd // nil: nothing
	log bytes.Buffer
}

type stageKey struct{}

// dev ARG... starts a dev node on a free port and waits until it serves.
// DOORWARD_ENDPOINT and SOCKET name it; the first start on a data directory puts
// the root user's access key into the environment, a later one leaves that as it is.
func startDev(ts *testscript.TestScript, neg bool, args []string) {
	stage := ts.Value(stageKey{}).(*stage)
	if neg || stage.dev != nil {
		ts.Fatalf("usage: dev ARG..., once at a time")
	}
	path, err := exec.LookPath("doorward")
	ts.Check(err)
	stage.log.Reset()
	if !slices.Contains(args, "--listen") {
		args = append(args, "--listen", "127.0.0.1:0")
	}
	stage.dev = exec.Command(path, append([]string{"dev", "--output", "json"}, args...)...)
	stage.dev.Dir, stage.dev.Env = ts.MkAbs("."), []string{"HOME=" + ts.Getenv("HOME")}
	stage.dev.Stderr = &stage.log
	out, err := stage.dev.StdoutPipe()
	ts.Check(err)
	ts.Check(stage.dev.Start())
	line, err := bufio.NewReader(out).ReadBytes('\n')
	if err != nil {
		err := stage.end(os.Kill)
		ts.Fatalf("dev ended before it served: %v\n%s", err, &stage.log)
	}
	var ready struct{ Endpoint, Socket, AccessKeyID, SecretAccessKey string }
	ts.Check(json.Unmarshal(line, &ready))
	ts.Setenv("DOORWARD_ENDPOINT", ready.Endpoint)
	if ready.SecretAccessKey != "" {
		ts.Setenv("AWS_ACCESS_KEY_ID", ready.AccessKeyID)
		ts.Setenv("AWS_SECRET_ACCESS_KEY", ready.SecretAccessKey)
	}
	fmt.Fprintf(ts.Stdout(), "%s", line)
}

// devend ends the script's dev node with SIGTERM and asks for exit status 0;
// devend kill ends it as a crash would. stderr then sees what the node said.
func endDev(ts *testscript.TestScript, neg bool, args []string) {
	stage := ts.Value(stageKey{}).(*stage)
	if neg || stage.dev == nil {
		ts.Fatalf("usage: devend [kill], after dev")
	}
	if len(args) > 0 && args[0] == "kill" {
		stage.end(os.Kill)
	} else if err := stage.end(syscall.SIGTERM); err != nil {
		ts.Fatalf("dev ended with %v\n%s", err, &stage.log)
	}
	fmt.Fprintf(ts.Stderr(), "%s", &stage.log)
}

// end signals the node, if there is one, and waits for its end.
func (s *stage) end(signal os.Signal) error {
	if s.dev == nil {
		return nil
	}
	s.dev.Process.Signal(signal)
	err := s.dev.Wait()
	s.dev = nil
	return err
}

// setenv NAME FIELD sets a variable to a field of the JSON object on stdout.
func setenv(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: setenv NAME FIELD")
	}
	var object map[string]any
	ts.Check(json.Unmarshal([]byte(ts.ReadFile("stdout")), &object))
	value, found := object[args[1]]
	if !found {
		ts.Fatalf("no field %s on stdout", args[1])
	}
	ts.Setenv(args[0], fmt.Sprint(value))
}

// freeports NAME... sets variables to loopback addresses that nobody listens on.
func freePorts(ts *testscript.TestScript, neg bool, args []string) {
	for _, name := range args {
		address, err := freeport.Address()
		ts.Check(err)
		ts.Setenv(name, address)
	}
}

// s3get KEY FILE URL asks as an S3 client that signs with an access key and the secret in a
// file. stdout then sees the answer.
func s3Get(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: s3get KEY FILE URL")
	}
	question, err := http.NewRequest(http.MethodGet, args[2], nil)
	ts.Check(err)
	key := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(args[0]), Secret: strings.TrimSpace(ts.ReadFile(args[1]))}
	ts.Check(sigv4.Sign(question, key, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())))
	answer, err := http.DefaultClient.Do(question)
	ts.Check(err)
	defer answer.Body.Close()
	_, err = io.Copy(ts.Stdout(), answer.Body)
	ts.Check(err)
}

// webhook KEY BUCKET ANSWER asks the sidecar at $HTTP as MinIO does whether an access key may read an object.
func askWebhook(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: webhook KEY BUCKET ANSWER")
	}
	input := fmt.Sprintf(`{"input":{"account":%q,"action":"s3:GetObject","bucket":%q,"object":"a","conditions":{"SourceIp":["192.0.2.1"]}}}`, args[0], args[1])
	question, err := http.NewRequest(http.MethodPost, "http://"+ts.Getenv("HTTP")+"/minio/authz", strings.NewReader(input))
	ts.Check(err)
	question.Header.Set("Authorization", "Bearer secret")
	answer, err := http.DefaultClient.Do(question)
	ts.Check(err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	ts.Check(err)
	if want := `{"result":` + args[2] + `}`; string(text) != want {
		ts.Fatalf("%s in %s: %s, want %s", args[0], args[1], text, want)
	}
}

// httpget URL [NAME:VALUE] asks without a signature, with a header field; a value
// that begins with @ names a file. stdout then sees the answer.
func httpGet(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 1 || len(args) > 2 {
		ts.Fatalf("usage: httpget URL [NAME:VALUE]")
	}
	question, err := http.NewRequest(http.MethodGet, args[0], nil)
	ts.Check(err)
	if len(args) == 2 {
		name, value, _ := strings.Cut(args[1], ":")
		if file, isFile := strings.CutPrefix(value, "@"); isFile {
			value = strings.TrimSpace(ts.ReadFile(file))
		}
		question.Header.Set(name, value)
	}
	answer, err := http.DefaultClient.Do(question)
	ts.Check(err)
	defer answer.Body.Close()
	_, err = io.Copy(ts.Stdout(), answer.Body)
	ts.Check(err)
}
