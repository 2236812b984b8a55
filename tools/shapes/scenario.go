package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

//go:embed commands.txt
var commands string

// inputs are the files that the commands read.
var inputs = map[string]string{
	"read.json":       `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}]}`,
	"trust.json":      `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"000000000000"}}]}`,
	"write.json":      `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:GetObject","s3:PutObject"],"Resource":"arn:aws:s3:::photos/*"}]}`,
	"bucket.json":     `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:DeleteBucket","Resource":"arn:aws:s3:::photos"}]}`,
	"identities.json": `{"format":"doorward/1","users":[{"name":"dora"}]}`,
	"ceph.json":       `{"user_id":"carl","keys":[{"user":"carl","access_key":"CARLKEY00001","secret_key":"the-secret-of-carl"}]}`,
	"aws.json":        `{"UserDetailList":[{"Path":"/","UserName":"emil","Arn":"arn:aws:iam::111111111111:user/emil"}]}`,
	"users.csv":       "name\nbob\n",
	"passphrase":      "a passphrase for the backup",
	"secret":          "The-secret-key-of-1-user",
	"credentials":     "[ann]\naws_access_key_id = ann\naws_secret_access_key = The-secret-key-of-1-user\n",
}

// scenario runs one build on loopback, in a directory of its own.
type scenario struct {
	ctx          context.Context
	program, dir string
	ready        struct{ Endpoint, Frames, HTTP, Gateway, AccessKeyID, SecretAccessKey string }
}

// addScenario starts a store with sample data and a second gateway, and adds the output of the commands, the logs and the metrics.
func (s shapes) addScenario(program string) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	r := &scenario{ctx: ctx, program: program}
	if r.dir, err = os.MkdirTemp("", "shapes"); err != nil {
		return err
	}
	defer os.RemoveAll(r.dir)
	for name, text := range inputs {
		if err := os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	stop, err := r.start("dev --s3 --sample --data data --listen 127.0.0.1:0 --gateway 127.0.0.1:0 --ready-file ready.json --decision-log decision_log")
	if err != nil {
		return err
	}
	defer stop()
	if err := r.waitFor(func() error { return json.Unmarshal([]byte(r.read("ready.json")), &r.ready) }); err != nil {
		return fmt.Errorf("%s did not start: %w: %s", program, err, r.read("dev.log"))
	}
	err = errors.Join(r.addCommands(s), r.addMetrics(s, r.ready.Endpoint), r.addMetrics(s, r.ready.HTTP), r.addGateway(s))
	stop() // which flushes the log
	return errors.Join(err, s.addJSON("decision_log", r.read("decision_log")))
}

func (r *scenario) addCommands(s shapes) (failed error) {
	var outputs string
	for _, line := range listedLines(commands) {
		line, awaited, _ := strings.Cut(line, " => ")
		out, err := r.runUntil(fillIn(line, outputs), awaited)
		outputs += string(out)
		if exit, ok := errors.AsType[*exec.ExitError](err); ok {
			err = fmt.Errorf("%s %s: %w: %s", r.program, line, err, exit.Stderr)
		} else if err == nil && len(out) > 0 {
			err = s.addJSON("doorward "+line, string(out))
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

// runUntil repeats a command until its output has a field that appears only after a while. If field is empty, the command runs once.
func (r *scenario) runUntil(line, field string) (out []byte, err error) {
	if field == "" {
		return r.command(line).Output()
	}
	err = r.waitFor(func() (err error) {
		if out, err = r.command(line).Output(); err == nil && !strings.Contains(string(out), `"`+field+`"`) {
			return fmt.Errorf("%s %s: there is no field %s", r.program, line, field)
		}
		return err
	})
	return out, err
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

// fillIn replaces each {NAME} in a line with the value of the last JSON field of that name in outputs.
func fillIn(line, outputs string) string {
	return placeholder.ReplaceAllStringFunc(line, func(name string) string {
		fields := regexp.MustCompile(`"`+strings.Trim(name, "{}")+`": *"?([^",\s]+)`).FindAllStringSubmatch(outputs, -1)
		if len(fields) == 0 {
			return name
		}
		return fields[len(fields)-1][1]
	})
}

// addGateway runs a gateway with a request log and JSON logging, in front of the first gateway, and sends it an anonymous request.
func (r *scenario) addGateway(s shapes) error {
	listen, metrics := findFreeAddress(), findFreeAddress()
	if err := os.WriteFile(filepath.Join(r.dir, "backend.key"), []byte(r.ready.AccessKeyID+":"+r.ready.SecretAccessKey), 0o600); err != nil {
		return err
	}
	stop, err := r.start(fmt.Sprintf("gateway --listen %s --http %s --sidecar-socket %s --backend %s --backend-key-file backend.key --state gateway --request-log request_log --log-format json",
		listen, metrics, r.ready.Frames, r.ready.Gateway))
	if err != nil {
		return err
	}
	defer stop()
	err = r.waitFor(func() error { _, err := r.get("http://" + listen + "/photos/a.jpg"); return err })
	err = errors.Join(err, r.addMetrics(s, "http://"+metrics))
	stop()
	started := startMessage.FindString(r.read("gateway.log"))
	return errors.Join(err, s.addJSON("request_log", r.read("request_log")), s.addJSON("gateway's log", started))
}

// startMessage is the only line that every run of a gateway logs.
var startMessage = regexp.MustCompile(`.*"version":.*`)

func (r *scenario) addMetrics(s shapes, url string) error {
	text, err := r.get(url + "/metrics")
	s.addMetrics(text)
	if err == nil && !metricSample.MatchString(text) {
		return fmt.Errorf("%s has no metrics", url)
	}
	return err
}

// command has an environment of its own, so that no profile or context of the user applies.
func (r *scenario) command(line string) *exec.Cmd {
	c := exec.CommandContext(r.ctx, r.program, strings.Fields(line)...)
	c.Dir, c.Env = r.dir, []string{"HOME=" + r.dir, "PATH=" + os.Getenv("PATH")}
	if r.ready.Endpoint != "" && !strings.HasPrefix(line, "gateway ") {
		c.Env = append(c.Env, "DOORWARD_OUTPUT=json", "DOORWARD_ENDPOINT="+r.ready.Endpoint, "AWS_SHARED_CREDENTIALS_FILE=credentials",
			"AWS_ACCESS_KEY_ID="+r.ready.AccessKeyID, "AWS_SECRET_ACCESS_KEY="+r.ready.SecretAccessKey)
	}
	return c
}

// start runs a service, whose messages go to a file with its name.
func (r *scenario) start(line string) (stop func(), err error) {
	c := r.command(line)
	log, err := os.Create(filepath.Join(r.dir, c.Args[1]+".log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	c.Stderr = log
	return func() { _, _ = c.Process.Signal(os.Interrupt), c.Wait() }, c.Start()
}

func (r *scenario) waitFor(check func() error) (err error) {
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); time.Sleep(250 * time.Millisecond) {
		if err = check(); err == nil {
			return nil
		}
	}
	return err
}

// read returns the text of a file, or "" if it is missing.
func (r *scenario) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(r.dir, name))
	return string(text)
}

func (r *scenario) get(url string) (string, error) {
	response, err := (&http.Client{Timeout: time.Minute}).Get(url)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return string(text), err
}

// findFreeAddress returns an address on loopback. If it finds none, the service fails to start at the one that it returns.
func findFreeAddress() string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "127.0.0.1:-1"
	}
	defer l.Close()
	return l.Addr().String()
}
