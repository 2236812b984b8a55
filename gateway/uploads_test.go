package gateway

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar/protocol"
)

// hastyConn leads to a server that answers an upload early and closes: a write fails before anybody has read the answer.
type hastyConn struct {
	net.Conn
	answer         io.Reader
	written        int
	failed, closed context.Context
	fail, close    context.CancelFunc
}

func (c *hastyConn) Write(b []byte) (int, error) {
	if c.written += len(b); c.written < 1<<20 {
		return len(b), nil
	}
	c.fail()
	return 0, syscall.EPIPE
}

func (c *hastyConn) Read(b []byte) (int, error) {
	<-c.failed.Done()
	time.Sleep(time.Second) // until a client that gives up at a failed write has done so
	if c.closed.Err() != nil {
		return 0, net.ErrClosed
	}
	return c.answer.Read(b)
}

func (c *hastyConn) SetWriteDeadline(time.Time) error { return nil }

func (c *hastyConn) Close() error { c.close(); return nil }

// TestTheServersOwnRefusalArrives: versitygw answers an upload that it refuses before it has read it, and closes the
// connection while the rest still comes.
func TestTheServersOwnRefusalArrives(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		conn := &hastyConn{answer: strings.NewReader("HTTP/1.1 412 Precondition Failed\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")}
		conn.failed, conn.fail = context.WithCancel(t.Context())
		conn.closed, conn.close = context.WithCancel(t.Context())
		transport := NewTransport()
		transport.DialContext = func(context.Context, string, string) (net.Conn, error) { return newBulkConn(conn), nil }
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://s3.example.org/b/k", strings.NewReader(strings.Repeat("x", 3<<20)))
		if err != nil {
			t.Fatal(err)
		}
		answer, err := transport.RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if answer.StatusCode != http.StatusPreconditionFailed {
			t.Error(answer.Status)
		}
	})
}

// TestFramingThatNobodySignedIsNotStored: SDKs that are told to leave the payload unsigned send it all the same.
func TestFramingThatNobodySignedIsNotStored(t *testing.T) {
	t.Parallel()
	as := user(t, "unsigned-framer", everything)
	const body = "5\r\nhello\r\n0\r\nx-amz-checksum-crc32:NhCmhg==\r\n\r\n"
	for _, target := range []string{"/b/k", "/b/k?partNumber=1&uploadId=u"} {
		for _, fields := range [][]string{{"X-Amz-Decoded-Content-Length", "5"}, {"X-Amz-Trailer", "x-amz-checksum-crc32"}} {
			behind := new(server)
			status, text := send(t, request(t, as, "PUT", front(t, behind), target, sigv4.UnsignedPayload, strings.NewReader(body), fields...))
			if status != http.StatusBadRequest || !strings.Contains(text, "<Code>InvalidArgument</Code>") || len(behind.got) > 0 {
				t.Errorf("%s with %s: %d %s, and the server gets %+v", target, fields, status, text, behind.got)
			}
		}
	}
}

// TestPresignedChecksumsOfNothingAreLeftOut: SDKs put that of the empty body into the URL before there is one.
func TestPresignedChecksumsOfNothingAreLeftOut(t *testing.T) {
	t.Parallel()
	as := user(t, "presigner", everything)
	for _, trailers := range []bool{false, true} {
		behind := new(server)
		front := front(t, behind, func(c *Config) { c.Trailers = &trailers })
		status, text := send(t, request(t, as, "PUT", front, "/b/k?x-amz-checksum-crc32=AAAAAA%3D%3D&x-amz-sdk-checksum-algorithm=CRC32&x-id=PutObject", sigv4.UnsignedPayload, strings.NewReader("hello")))
		if status != http.StatusOK || len(behind.got) != 1 || behind.got[0].header.Get("X-Amz-Checksum-Crc32") != "" || behind.got[0].body != "hello" {
			t.Errorf("%d %s; the server gets %+v", status, text, behind.got)
		}
	}
}

// TestConditionsThatAServerIgnoresAreRefused: it would overwrite or delete what was to stay.
func TestConditionsThatAServerIgnoresAreRefused(t *testing.T) {
	t.Parallel()
	as := user(t, "careful", everything)
	const copies, deletes = "PUT /b/k copy", "DELETE /b/k"
	for _, row := range []struct{ server, request, field, value, want string }{
		{"VERSITYGW", "PUT /b/k", "If-None-Match", "*", ""},
		{"VERSITYGW", copies, "If-None-Match", "*", "NotImplemented"},
		{"VERSITYGW", copies, "If-Match", `"0"`, "NotImplemented"},
		{"VERSITYGW", copies, "X-Amz-Copy-Source-If-Match", `"0"`, ""},
		{"VERSITYGW", deletes, "If-Match", `"0"`, ""},
		{"VERSITYGW", "PUT /b/k", "X-Amz-Write-Offset-Bytes", "5", "NotImplemented"},
		{"MinIO", "POST /b/k?uploadId=u", "If-Match", `"0"`, ""},
		{"MinIO", "POST /b/k?uploadId=u", "If-None-Match", "*", "PreconditionFailed"},
		{"SeaweedFS 30GB 4.44", deletes, "If-Match", `"0"`, ""},
		{"SeaweedFS 30GB 4.44", deletes + "?versionId=v", "X-Amz-Meta-A", "b", "InvalidArgument"},
		{"MinIO", deletes, "If-Match", `"0"`, "NotImplemented"},
		{"Ceph Object Gateway (squid)", deletes, "If-Match", `"0"`, "NotImplemented"},
		{"Ceph Object Gateway (tentacle)", deletes, "If-Match", `"0"`, ""},
		{"Ceph Object Gateway (pacific)", "PUT /b/k", "If-None-Match", "*", ""},
		{"Ceph Object Gateway (pacific) Enabled", "PUT /b/k", "If-None-Match", "*", "NotImplemented"},
		{"Ceph Object Gateway (pacific) Enabled", "PUT /b/k", "If-Match", `"0"`, "NotImplemented"},
		{"Ceph Object Gateway (pacific) Enabled", "PUT /b/k", "X-Amz-Meta-A", "b", ""},
		{"Ceph Object Gateway (tentacle) Enabled", "PUT /b/k", "If-None-Match", "*", ""},
		{"Ceph Object Gateway (pacific)", "POST /b/k?uploadId=u", "If-None-Match", "*", "NotImplemented"},
		{"Ceph Object Gateway (pacific)", "POST /b/k?uploads", "X-Amz-Tagging", "a=b", "NotImplemented"},
		{"Ceph Object Gateway (squid)", "POST /b/k?uploads", "X-Amz-Tagging", "a=b", ""},
		{"Ceph Object Gateway (squid)", copies, "X-Amz-Copy-Source-If-Match", `"0"`, "PreconditionFailed"},
		{"Ceph Object Gateway (squid)", copies, "X-Amz-Object-Lock-Legal-Hold", "ON", "NotImplemented"},
		{"Ceph Object Gateway (squid)", "POST /b/k?uploads", "X-Amz-Object-Lock-Mode", "GOVERNANCE", "NotImplemented"},
		{"Ceph Object Gateway (tagged)", copies, "X-Amz-Meta-A", "b", "copies the tags"},
		{"Ceph Object Gateway (squid)", copies, "X-Amz-Meta-A", "b", ""},
		{"VERSITYGW", deletes + "?versionId=v", "X-Amz-Meta-A", "b", "InvalidArgument"},
		{"VERSITYGW", deletes + "?versionId=null", "X-Amz-Meta-A", "b", ""},
		{"VERSITYGW Enabled", deletes + "?versionId=v", "X-Amz-Meta-A", "b", ""},
		{"nginx", "PUT /b/k", "If-None-Match", "*", "NotImplemented"},
		{"nginx with conditions", "PUT /b/k", "If-None-Match", "*", ""},
		{"nginx", "GET /b/k", "If-None-Match", `"0"`, ""},
	} {
		behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Server", row.server)
			if strings.Contains(row.server, "tagged") {
				w.Header().Set("X-Amz-Tagging-Count", "1")
			}
			if status := row.server[strings.LastIndexByte(row.server, ' ')+1:]; r.URL.Query().Has("versioning") && status == "Enabled" {
				fmt.Fprintf(w, "<VersioningConfiguration><Status>%s</Status></VersioningConfiguration>", status)
			} else if r.URL.Query().Has("versioning") {
				fmt.Fprint(w, "<VersioningConfiguration/>")
			}
			if r.Method == http.MethodHead && r.Header.Get("If-Match") != "" {
				w.WriteHeader(http.StatusPreconditionFailed)
			}
		}}
		front, _ := at(t, "own", behind, func(c *Config) { c.Conditions = new(strings.HasSuffix(row.server, "conditions")) })
		method, target, _ := strings.Cut(row.request, " ")
		target, copied := strings.CutSuffix(target, " copy")
		fields := []string{row.field, row.value}
		if copied {
			fields = append(fields, "X-Amz-Copy-Source", "/b/other", "X-Amz-Tagging-Directive", "REPLACE")
		}
		status, text := send(t, request(t, as, method, front, target, sigv4.UnsignedPayload, nil, fields...))
		behind.mu.Lock()
		reached := len(behind.got) > 0 && behind.got[len(behind.got)-1].method == method && strings.HasPrefix(behind.got[len(behind.got)-1].target, "/b/k")
		behind.mu.Unlock()
		if reached != (row.want == "") || !strings.Contains(text, row.want) || (status >= 400) != (row.want != "") {
			t.Errorf("%+v: %d %s, and it reaches the server: %v", row, status, text, reached)
		}
	}
	list := `<Delete><Object><Key>a</Key></Object><Object><Key>b</Key><ETag>"0"</ETag></Object></Delete>`
	for name, all := range map[string]bool{"MinIO": false, "Ceph Object Gateway (tentacle)": true} {
		behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Server", name)
			if r.Method == http.MethodPost {
				_, _ = io.WriteString(w, "<DeleteResult></DeleteResult>")
			}
		}}
		front, _ := at(t, "own", behind)
		status, text := send(t, request(t, as, "POST", front, "/b?delete", sigv4.HexBody([]byte(list)), strings.NewReader(list)))
		sent := behind.got[len(behind.got)-1].body
		if status != http.StatusOK || strings.Contains(sent, "<Key>b</Key>") != all || !strings.Contains(sent, "<Key>a</Key>") || strings.Contains(text, "NotImplemented") == all {
			t.Errorf("%s is sent %s, and the client %d %s", name, sent, status, text)
		}
	}
}

// TestFailedUploadIsNotCounted: neither for the quota, nor on a bill beyond the bytes that came.
func TestFailedUploadIsNotCounted(t *testing.T) {
	t.Parallel()
	worldOf(t) // the subtests share it
	for way, change := range map[string]func(*Config){"inside": func(*Config) {}, "socket": func(c *Config) { c.Sidecar = overSocket(t) }} {
		t.Run(way, func(t *testing.T) {
			as, bucket := user(t, "clumsy-"+way, everything), "clumsy-"+way
			status := http.StatusPreconditionFailed
			records := make(chan *Record, 99)
			front := front(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if _, err := io.Copy(io.Discard, r.Body); err == nil {
					w.WriteHeader(status)
				}
			}), change, func(c *Config) { c.Observe = func(r *Record) { records <- r } })
			if _, err := client.Change(t.Context(), operator(t), v1.LimitBucket, portable.Limits{Storage: 1000, Objects: 3}, v1.BucketName.Is(bucket)); err != nil {
				t.Fatal(err)
			}
			settle(t)
			worldOf(t).authorizer.Stored(new(protocol.Stored)) // a gateway measures
			body := strings.Repeat("x", 600)
			put := func(want int) {
				t.Helper()
				if got, text := send(t, request(t, as, "PUT", front, "/"+bucket+"/k", sigv4.UnsignedPayload, strings.NewReader(body))); got != want {
					t.Errorf("%d %s, want %d", got, text, want)
				}
				<-records
			}
			for range 5 {
				put(http.StatusPreconditionFailed)
			}
			for range 3 {
				r := request(t, as, "PUT", front, "/"+bucket+"/k", sigv4.UnsignedPayload, nil)
				conn, err := net.Dial("tcp", strings.TrimPrefix(front, "http://"))
				if err != nil {
					t.Fatal(err)
				}
				fmt.Fprintf(conn, "PUT /%s/k HTTP/1.1\r\nHost: %s\r\nContent-Length: 900\r\n", bucket, r.URL.Host)
				_ = r.Header.Write(conn)
				_, _ = io.WriteString(conn, "\r\nsome")
				conn.Close()
				if r := <-records; r.Received != 4 {
					t.Errorf("%d bytes are counted of 4 that came", r.Received)
				}
			}
			status = http.StatusOK
			put(http.StatusOK)
			put(http.StatusForbidden)
		})
	}
}
