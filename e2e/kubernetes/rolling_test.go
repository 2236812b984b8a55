package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/doorward/doorward/internal/tier"
)

// TestARollingUpgradeLosesNoRequest changes the settings of each workload of the chart while clients write. They
// repeat nothing that was answered, nor any request on a fresh connection.
func TestARollingUpgradeLosesNoRequest(t *testing.T) {
	tier.Long(t, tier.Deploy)
	if _, err := docker("info"); err != nil {
		t.Skip("NOT TESTED: THERE IS NO DOCKER ENGINE HERE")
	}
	work := t.TempDir()
	c := &Cluster{Dir: filepath.Join(work, "cluster"), Name: fmt.Sprint("doorward-rolling-", os.Getpid())}
	build(t, c, work)
	install := func(text string, workloads ...string) {
		t.Helper()
		err := c.Install("doorward", chart, "doorward", values(t, text))
		for _, name := range workloads {
			err = errors.Join(err, c.AwaitAll("doorward", name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	file := func(secret, entry string) string {
		text, err := os.ReadFile(filepath.Join(c.Dir, "doorward", "Secret", secret, entry))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	install(`{store: {replicas: 1}}`, "doorward", "doorward-s3")
	// The gateway signs with versitygw's own root key.
	if err := c.writeObject("doorward", "Secret", "backend", map[string][]byte{"credentials": []byte("nobody:" + file("doorward-s3-root", "root-secret"))}); err != nil {
		t.Fatal(err)
	}
	const (
		store   = `{store: {replicas: 1`
		gateway = `}, gateway: {enabled: true, backend: "http://doorward-s3:7070", backendSecret: backend`
		changed = `, settings: {region: us-east-1, log_level: debug}`
		nodes   = store + `, settings: {regions: [us-east-1], log_level: debug}` + gateway + changed
	)
	install(store+gateway+`}}`, "doorward-gateway")

	key := aws.Credentials{AccessKeyID: file("doorward-root", "AWS_ACCESS_KEY_ID"), SecretAccessKey: file("doorward-root", "AWS_SECRET_ACCESS_KEY")}
	keeping := newWriter(c, key, "doorward-gateway", "8080", true)
	if err := keeping.put("photos", ""); err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		workload, values string
		pods             int
		writer           *writer
		away             bool // nobody answers while the only pod restarts
	}{
		{"doorward-gateway", store + gateway + changed + `}}`, 2, keeping, false},
		{"doorward", nodes + `}}`, 1, keeping, false},
		{"doorward-s3", nodes + `}, s3: {replicas: 1` + changed + `}}`, 1, newWriter(c, key, "doorward-s3", "7070", false), true},
	} {
		t.Run(row.workload, func(t *testing.T) {
			before := started(t, c, row.workload)
			stop := row.writer.run(t, row.away)
			install(row.values, "doorward", "doorward-gateway", "doorward-s3")
			if n := stop(); n < 20 {
				t.Errorf("only %d requests were answered", n)
			}
			after := started(t, c, row.workload)
			if len(after) != row.pods {
				t.Errorf("there are %d pods", len(after))
			}
			for name, id := range after {
				if before[name] == id {
					t.Errorf("%s was not replaced", name)
				}
			}
		})
	}
}

// started returns the ids of the pods of a workload.
func started(t *testing.T, c *Cluster, workload string) map[string]string {
	t.Helper()
	ids := map[string]string{}
	pods, err := c.pods("doorward", workload)
	for _, p := range pods {
		if err == nil {
			ids[p.Name], err = docker("inspect", "-f", "{{.Id}}", c.container(p, p.containers()[0].Name))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return ids
}

// writer puts objects.
type writer struct {
	client http.Client
	host   string
	key    aws.Credentials
}

// errAway means that no pod took the connection.
var errAway = errors.New("no connection")

func newWriter(c *Cluster, key aws.Credentials, service, port string, keep bool) *writer {
	dial := func(context.Context, string, string) (net.Conn, error) {
		conn, err := c.Dial("doorward", service, port)
		if err != nil {
			err = fmt.Errorf("%w: %w", errAway, err)
		}
		return conn, err
	}
	return &writer{http.Client{Timeout: time.Minute, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: !keep, MaxIdleConnsPerHost: 10}}, service, key}
}

func (w *writer) put(path, body string) error {
	request, err := http.NewRequest(http.MethodPut, "http://"+w.host+"/"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	const unsigned = "UNSIGNED-PAYLOAD"
	request.Header.Set("X-Amz-Content-Sha256", unsigned)
	if err := v4.NewSigner().SignHTTP(context.Background(), w.key, request, unsigned, "s3", "us-east-1", time.Now()); err != nil {
		return err
	}
	// As every SDK does, http.Transport then repeats a request if the server closed a connection that was idle.
	request.Header["Idempotency-Key"] = nil
	answer, err := w.client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if text, _ := io.ReadAll(answer.Body); answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", answer.Status, text)
	}
	return nil
}

// run writes with several clients until stop is called, which returns how many requests were answered.
func (w *writer) run(t *testing.T, away bool) (stop func() int64) {
	var clients sync.WaitGroup
	var answered atomic.Int64
	ending := make(chan struct{})
	for i := range 4 {
		clients.Go(func() {
			for n := 0; ; n++ {
				select {
				case <-ending:
					return
				default:
				}
				err := w.put(fmt.Sprintf("photos/%d", i), fmt.Sprintf("%d.%d", i, n))
				switch {
				case err == nil:
					answered.Add(1)
				case away && errors.Is(err, errAway):
					time.Sleep(10 * time.Millisecond)
				default:
					t.Errorf("request %d of client %d: %v", n, i, err)
					return
				}
			}
		})
	}
	return func() int64 { close(ending); clients.Wait(); return answered.Load() }
}
