package activity

import (
	"encoding/base32"
	"encoding/xml"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/linkpath"
)

// history is a site on which random things are done, and an independent record of them.
type history struct {
	*site
	*rand.Rand
	admin             *client.Client
	toGateway         *http.Client
	gateway, direct   string // addresses; direct is a gateway without an access log, which queries the sidecar
	process           *process.Process
	logsReads         bool
	users             []*member
	credentials       []*credential
	requests          []*loggedRequest // to the gateway
	flushed, numbered int              // the number of requests before the last start of the gateway, and of names
	operations        map[string]*operation
	counts            map[string]int
}

type member struct{ name string }

type credential struct {
	sigv4.Credentials
	user               *member
	issuers            []iam.AccessKeyID
	isRole, isDisabled bool
	link               string // the beginning of its path
}

// loggedRequest is a request that must be an event, unless lostBy names the gap that explains its absence.
type loggedRequest struct {
	by           *credential
	kind, auth   string
	began, ended time.Time
	lostBy       string
}

// operation is something that was allowed once, and can be repeated.
type operation struct {
	by        *credential
	action    string
	isAllowed func() bool
}

func document(statements ...string) string {
	return `{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`
}

var (
	storagePolicy = document(`{"Effect":"Allow","Action":["s3:GetObject","s3:PutObject","s3:DeleteObject"],"Resource":"*"}`,
		`{"Effect":"Allow","Action":"s3:ListBucket","Resource":"*","Condition":{"StringLike":{"s3:prefix":"open/*"}}}`,
		`{"Effect":"Allow","Action":"sts:AssumeRole","Resource":"*"}`,
		`{"Effect":"Deny","Action":"s3:*","Resource":"arn:aws:s3:::files/tls/*","Condition":{"Bool":{"aws:SecureTransport":"false"}}}`,
		`{"Effect":"Deny","Action":"s3:PutObject","Resource":"*","Condition":{"StringEquals":{"s3:x-amz-acl":"private"}}}`)
	helpdeskPolicy = document(`{"Effect":"Allow","Action":["doorward:EnterAccount","iam:ListRoles","iam:ListPolicies"],"Resource":"*"}`)
)

func newHistory(t *testing.T, seed uint64) *history {
	at := must(freeport.Addresses(2))
	h := &history{site: newSite(t), Rand: rand.New(rand.NewPCG(seed, 95)), gateway: at[0], direct: at[1], operations: map[string]*operation{}, counts: map[string]int{}}
	h.toGateway = &http.Client{Transport: new(http.Transport)}
	root := &credential{Credentials: sigv4.Credentials{AccessKeyID: iam.AccessKeyID(h.root.AccessKey), Secret: h.root.Secret}}
	h.admin = h.clientOf(root, "")
	must(h.admin.EnableAccessLog(h.Context(), v1.AccessLogBucket))
	must(client.Change(h.Context(), h.admin, v1.CreateAccount, v1.AccountChange{Name: new("physics")}))
	if _, _, err := h.admin.CreateRole(h.Context(), client.NewRole{Name: "ops", Trust: document(`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:root"},"Action":"sts:AssumeRole"}`)}); err != nil {
		t.Fatal(err)
	}
	must(h.admin.PutInline(h.Context(), client.RoleNamed("ops"), "storage", storagePolicy))
	if err := os.Mkdir(h.path("direct"), 0o700); err != nil {
		t.Fatal(err)
	}
	server := must(freeport.Address())
	h.start("http://"+server+"/healthz", []string{"ROOT_ACCESS_KEY=backend", "ROOT_SECRET_KEY=backend-secret"}, "versitygw",
		"--quiet", "--health", "/healthz", "--port", server, "posix", "--sidecar", t.TempDir(), h.path("direct"))
	health := must(freeport.Address())
	h.start("http://"+health+"/readyz", nil, "doorward", "gateway", "--listen", h.direct, "--http", health, "--access-log-bucket", "none",
		"--backend", "http://"+server, "--backend-key-file", h.path("key"), "--sidecar-socket", h.path("data/sidecar.sock"), "--state", h.path("direct-state"))
	h.launchGateway()
	for _, host := range []string{h.gateway, h.direct} {
		for _, target := range []string{"", "/open/a", "/tls/a"} {
			if status := h.send(host, root, v1.AuthHeader, "PUT", "/files"+target, ""); status != http.StatusOK {
				t.Fatalf("PUT /files%s: status %d", target, status)
			}
		}
	}
	h.addUser(h.newName())
	h.addUser(h.newName())
	return h
}

func (h *history) newName() string { h.numbered++; return fmt.Sprint("user", h.numbered) }

func pick[T any](h *history, of ...T) T { return of[h.IntN(len(of))] }

func (h *history) clientOf(c *credential, account string) *client.Client {
	return must(client.New(client.Config{Endpoint: h.api, Account: account,
		Credentials: client.Credentials{AccessKeyID: string(c.AccessKeyID), SecretAccessKey: c.Secret, SessionToken: c.Token}}))
}

func (h *history) launchGateway() {
	reads := "other-bucket"
	if h.logsReads {
		reads = "files"
	}
	h.process, h.flushed = h.startGateway("gw", h.gateway, "--access-log-reads", reads), len(h.requests)
	h.searchLog() // the gateway has registered once it can search
}

// restart replaces the gateway by one with other settings.
func (h *history) restart(isCrash bool) {
	stop := h.process.Stop
	if isCrash {
		stop = h.process.Kill
		for _, r := range h.requests[h.flushed:] {
			if r.lostBy == "" {
				r.lostBy = v1.GapCrashed
			}
		}
	}
	if err := stop(); err != nil {
		h.Fatal(err)
	}
	h.toGateway.CloseIdleConnections()
	h.logsReads = !h.logsReads
	h.launchGateway()
}

func (h *history) addUser(name string) {
	u := &member{name}
	must(client.Change(h.Context(), h.admin, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: name}}))
	must(h.admin.PutInline(h.Context(), client.UserNamed(name), "storage", storagePolicy))
	must(h.admin.PutInline(h.Context(), client.UserNamed(name), "helpdesk", helpdeskPolicy))
	key, _, err := h.admin.CreateAccessKey(h.Context(), name)
	if err != nil {
		h.Fatal(err)
	}
	h.users = append(h.users, u)
	h.credentials = append(h.credentials, &credential{Credentials: sigv4.Credentials{AccessKeyID: key.ID, Secret: key.Secret}, user: u})
}

// rename renames a user, and sometimes gives its old name to a new user.
func (h *history) rename() {
	u, name := pick(h, h.users...), h.newName()
	must(client.Change(h.Context(), h.admin, v1.UpdateUser, v1.UserChange{NewName: name}, v1.UserName.Is(u.name)))
	u.name, name = name, u.name
	if len(h.users) < 4 {
		h.addUser(name)
	}
}

// issue has a credential issue another, if it is allowed to.
func (h *history) issue(by *credential) {
	next := &credential{user: by.user, issuers: append(slices.Clone(by.issuers), by.AccessKeyID), isRole: by.isRole}
	var s client.Session
	switch kind := h.IntN(5); {
	case by.link != "" || by.isDisabled:
	case kind == 0 || by.Token != "":
		wanted := client.AssumeRole{Role: "arn:aws:iam::000000000000:role/ops", Name: pick(h, h.users...).name} // possibly a colleague's name
		wanted.Policy = pick(h, "", document(`{"Effect":"Allow","Action":["s3:GetObject","sts:*"],"Resource":"*"}`))
		s, _, _ = h.clientOf(by, "").AssumeRole(h.Context(), wanted)
		next.isRole = true
	case kind == 1:
		h.try(by, "sts:GetSessionToken", "", func() bool { s = h.getSessionToken(by); return s.AccessKeyID != "" })
	default:
		id := iam.AccessKeyID("AKIA" + base32.StdEncoding.EncodeToString(fmt.Appendf(nil, "%010d", len(h.credentials))))
		path, secret := linkpath.New(id, [linkpath.Entropy]byte{byte(kind)})
		if _, err := client.Change(h.Context(), h.clientOf(by, ""), v1.CreateServiceAccount, v1.NewServiceAccount{ID: string(id), Secret: secret}); err == nil {
			s.AccessKeyID, s.SecretAccessKey = string(id), secret
		}
		if kind == 2 {
			next.link = path
		}
	}
	next.Credentials = (sigv4.Credentials{AccessKeyID: iam.AccessKeyID(s.AccessKeyID), Secret: s.SecretAccessKey, Token: s.SessionToken})
	if s.AccessKeyID != "" {
		h.credentials = append(h.credentials, next)
	}
}

func (h *history) getSessionToken(by *credential) client.Session {
	r := must(http.NewRequest("GET", h.api+"/?Action=GetSessionToken&Version=2011-06-15", nil))
	if err := sigv4.Sign(r, by.Credentials, "us-east-1", sigv4.STS, sigv4.HexBody(nil), iam.At(time.Now())); err != nil {
		h.Fatal(err)
	}
	response := must(h.toGateway.Do(r))
	defer response.Body.Close()
	var result struct {
		Session client.Session `xml:"GetSessionTokenResult"`
	}
	_ = xml.NewDecoder(response.Body).Decode(&result) // an error response has no session
	return result.Session
}

// try performs an operation, and retains it if it is allowed.
func (h *history) try(by *credential, action, detail string, isAllowed func() bool) {
	if isAllowed() {
		h.operations[fmt.Sprint(by.AccessKeyID, action, detail)] = &operation{by, action, isAllowed}
	}
}

func (h *history) callIAM(by *credential) {
	h.try(by, "iam:ListRoles", "", func() bool { _, err := h.clientOf(by, "").ListRoles(h.Context(), ""); return err == nil })
	h.try(by, "iam:ListPolicies", "", func() bool { _, err := h.clientOf(by, "physics").ListPolicies(h.Context(), true); return err == nil })
}

// requestS3 sends a random S3 request.
func (h *history) requestS3(by *credential) {
	host, auth, folder := pick(h, h.gateway, h.gateway, h.direct), pick(h, v1.AuthHeader, v1.AuthPresigned), pick(h, "open/", "open/", "tls/")
	q := pick(h, [4]string{"s3:GetObject", "GET", "/files/" + folder + "a"}, [4]string{"s3:PutObject", "PUT", "/files/" + folder + "b", pick(h, "", "", "private")},
		[4]string{"s3:DeleteObject", "DELETE", "/files/" + folder + "c"}, [4]string{"s3:ListBucket", "GET", "/files?list-type=2&prefix=" + strings.ReplaceAll(folder, "/", "%2F")})
	if by.link != "" {
		host, auth, q = h.gateway, v1.AuthLink, [4]string{"s3:GetObject", "GET", "/files/" + folder + "a"}
	} else if q[3] != "" {
		auth = v1.AuthHeader
	}
	h.try(by, q[0], fmt.Sprint(host, q), func() bool {
		status := h.send(host, by, auth, q[1], q[2], q[3])
		if status >= 400 && status != http.StatusForbidden {
			h.Fatalf("%v with %s: status %d", q, auth, status)
		} else if status == http.StatusForbidden && !by.isDisabled {
			h.checkExplanation(by)
		}
		return status < 400
	})
}

// send sends an S3 request. Its User-Agent is its index in h.requests.
func (h *history) send(host string, by *credential, auth, method, target, acl string) (status int) {
	r := must(http.NewRequest(method, "http://"+host+by.link+target, nil))
	r.Header.Set("User-Agent", fmt.Sprint(len(h.requests)))
	if acl != "" {
		r.Header.Set("X-Amz-Acl", acl)
	}
	var err error
	began := time.Now()
	if auth == v1.AuthHeader {
		err = sigv4.Sign(r, by.Credentials, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(began))
	} else if auth == v1.AuthPresigned {
		err = sigv4.Presign(r, by.Credentials, "us-east-1", sigv4.S3, 60, iam.At(began))
	}
	if err != nil {
		h.Fatal(err)
	}
	response := must(h.toGateway.Do(r))
	must(io.Copy(io.Discard, response.Body))
	response.Body.Close()
	if host == h.gateway {
		logged := &loggedRequest{by: by, auth: auth, began: began, ended: time.Now(), kind: map[string]string{"GET": v1.EventRead, "PUT": v1.EventWrite, "DELETE": v1.EventDelete}[method]}
		if response.StatusCode == http.StatusForbidden {
			logged.kind = v1.EventDenied
		} else if method == "GET" && !h.logsReads {
			logged.lostBy = v1.GapReadsOff
		}
		h.requests = append(h.requests, logged)
	}
	return response.StatusCode
}

// disable disables a service account or link, whose holder keeps trying.
func (h *history) disable(c *credential) {
	if c.Token != "" || len(c.issuers) == 0 || c.isDisabled {
		return
	}
	owner := h.credentials[slices.IndexFunc(h.credentials, func(o *credential) bool { return o.user == c.user })]
	must(client.Change(h.Context(), h.clientOf(owner, ""), v1.UpdateServiceAccount, v1.ServiceAccountChange{Status: "Inactive"}, v1.AccessKeyID.Is(string(c.AccessKeyID))))
	for _, other := range h.credentials {
		if other == c || other.Token != "" && !other.isRole && slices.Contains(other.issuers, c.AccessKeyID) {
			other.isDisabled = true
		}
	}
	h.counts["disabled keys"]++
	h.requestS3(c)
}
