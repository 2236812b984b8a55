package fleet

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
)

// BenchmarkSessionChurn measures a node's memory with many short sessions, and ten minutes after the last has expired, for the
// figures of docs/sizing.md. It takes half an hour:
//
//	go test -C e2e ./fleet -run '^$' -bench SessionChurn -benchtime 335000x -timeout 1h
func BenchmarkSessionChurn(b *testing.B) {
	must := func(err error) {
		b.Helper()
		if err != nil {
			b.Fatal(err)
		}
	}
	doorward, err := filepath.Abs("../../bin/doorward")
	must(err)
	free, err := freeport.Addresses(1)
	must(err)
	dir, endpoint := b.TempDir(), "http://"+free[0]
	settings := []string{"--data", filepath.Join(dir, "node"), "--encryption-key-file", filepath.Join(dir, "key"), "--listen", free[0], "--limits-requests", "0"}
	made, err := exec.CommandContext(b.Context(), doorward, append([]string{"init", "--output", "json"}, settings...)...).Output()
	var root map[string]string
	must(errors.Join(err, json.Unmarshal(made, &root)))
	node, err := process.Start(b.Context(), filepath.Join(dir, "node.log"), nil, doorward, append([]string{"server"}, settings...)...)
	must(err)
	defer node.Stop()
	must(exec.CommandContext(b.Context(), doorward, "status", "--ready", "--endpoint", endpoint, "--wait", "1m").Run())
	metric := func(name string) float64 {
		response, err := http.Get(endpoint + "/metrics")
		must(err)
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		must(err)
		value, err := strconv.ParseFloat(string(regexp.MustCompile(`(?m)^` + name + ` (.*)$`).FindSubmatch(text)[1]), 64)
		must(err)
		return value
	}
	const sessions, resident = `doorward_node_records\{table="sessions"\}`, "process_resident_memory_bytes"
	before := metric(resident)

	caller := sts.New(sts.Options{
		BaseEndpoint: aws.String(endpoint), Region: "us-east-1",
		Credentials: credentials.NewStaticCredentialsProvider(root["access_key_id"], root["secret_access_key"], ""),
	})
	var calls sync.WaitGroup
	var failed atomic.Pointer[error]
	slots := make(chan struct{}, 10) // the idle connections that the SDK retains
	for b.Loop() {
		if err := failed.Load(); err != nil {
			b.Fatal(*err)
		}
		slots <- struct{}{}
		calls.Go(func() {
			if _, err := caller.GetSessionToken(b.Context(), &sts.GetSessionTokenInput{DurationSeconds: aws.Int32(900)}); err != nil {
				failed.Store(&err)
			}
			<-slots
		})
	}
	calls.Wait()
	b.ReportMetric(metric(sessions), "sessions")
	b.ReportMetric(before/(1<<20), "MiB-before")
	time.Sleep(25 * time.Minute)
	status, err := os.ReadFile("/proc/" + strconv.Itoa(node.ID()) + "/status")
	must(err)
	peak, err := strconv.ParseFloat(string(regexp.MustCompile(`VmHWM:\s*(\d+) kB`).FindSubmatch(status)[1]), 64)
	must(err)
	b.ReportMetric(peak/1024, "MiB-peak")
	b.ReportMetric(metric(resident)/(1<<20), "MiB-after")
	b.ReportMetric(metric(sessions), "sessions-after")
}
