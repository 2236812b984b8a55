package matrix

import (
	"bufio"
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"mime/multipart"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/internal/memstore"
)

// The host and region of all requests.
const (
	Host   = "s3.example"
	Region = "us-east-1"
)

// Now is the time of all requests. Access keys are older.
var Now = time.Now().Truncate(time.Second)

// World is a store with several accounts, and a sidecar that follows it.
type World struct {
	Store   *memstore.Store
	Sidecar *sidecar.Authorizer

	random     *rand.Rand
	conditions [][3]string // a small subset, so that each condition occurs in many policies
	callers    []sigv4.Credentials
	buckets    []string
}

var accounts = []iam.AccountID{iam.FirstAccount, "111111111111", "222222222222"}

// New generates a world from a seed. Its policies have conditions on the given keys, or on random keys if none is
// given. The sidecar follows the store until ctx is done.
func New(ctx context.Context, seed uint64, keys ...string) (*World, error) {
	w := &World{Store: memstore.New(), random: rand.New(rand.NewPCG(seed, 36)), callers: []sigv4.Credentials{{}}, buckets: []string{"unrecorded"}}
	for _, c := range conditions {
		if slices.Contains(keys, c[1]) {
			w.conditions = append(w.conditions, c)
		}
	}
	for len(keys) == 0 && len(w.conditions) < 6 {
		w.conditions = append(w.conditions, pick(w, conditions...))
	}
	for _, account := range accounts {
		w.key(iam.Ref{Account: account, Kind: iam.KindRoot}, "AKIAROOT"+string(account))
		w.Store.Write(iam.Change{Policy: expiredPolicy(account)})
		w.Store.Write(iam.Change{Group: &iam.Group{Account: account, Name: "former", Path: "/", ID: iam.UniqueID("AGPA" + string(account)), Attached: []iam.ARN{expiredPolicy(account).ARN()}}})
		for n := range 4 {
			w.user(account, n)
		}
		for n := range 2 {
			b := &iam.Bucket{Name: fmt.Sprintf("b%d-%s", n, account), Account: account}
			if w.chance(70) {
				b.Policy = w.document(`"Principal":` + w.principal() + `,`)
			}
			w.Store.Write(iam.Change{Bucket: b})
			w.buckets = append(w.buckets, b.Name)
		}
	}
	var err error
	if w.Sidecar, err = sidecar.New(Config(), w.Store); err != nil {
		return nil, err
	}
	go func() { _ = w.Sidecar.Run(ctx) }() // ended by ctx
	return w, w.Sidecar.Wait(ctx, w.Store.View().Index())
}

// Config returns the sidecar's configuration.
func Config() sidecar.Config {
	config := sidecar.DefaultConfig()
	config.Supports = slices.Collect(maps.Keys(s3.Groups))
	config.Endpoints, config.Callers, config.Now = []string{Host}, 1<<10, func() time.Time { return Now }
	return config
}

func (w *World) chance(percent int) bool { return w.random.IntN(100) < percent }

func pick[T any](w *World, of ...T) T { return of[w.random.IntN(len(of))] }

func (w *World) key(owner iam.Ref, id string) {
	c := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(id), Secret: "secret of " + id}
	w.Store.Secret(c.AccessKeyID, c.Secret)
	w.Store.Write(iam.Change{AccessKey: &iam.AccessKey{ID: c.AccessKeyID, Secret: iam.Sealed(c.Secret), Owner: owner, Status: iam.Active, Created: iam.At(Now.Add(-time.Hour))}})
	w.callers = append(w.callers, c)
}

// user writes a user with some policies and, half of the time, a session of that user with a session policy.
func (w *World) user(account iam.AccountID, n int) {
	id := fmt.Sprintf("%s%d", account, n)
	u := &iam.User{
		Account: account, Name: fmt.Sprint("user", n), Path: "/", ID: iam.UniqueID("AIDA" + id), Status: iam.Active,
		Tags:          []iam.Tag{{Key: "team", Value: pick(w, "blue", "red")}},
		AttachedUntil: []iam.Until[iam.ARN]{{Name: expiredPolicy(account).ARN(), Expires: iam.At(Now)}},
		GroupsUntil:   []iam.Until[string]{{Name: "former", Expires: iam.At(Now.Add(-time.Hour))}},
	}
	for p := range 1 + w.random.IntN(2) {
		u.Inline = append(u.Inline, iam.InlinePolicy{Name: fmt.Sprint("p", p), Document: w.document("")})
	}
	w.Store.Write(iam.Change{User: u})
	w.key(u.Ref(), "AKIA"+id)
	if w.chance(50) {
		return
	}
	s := &iam.Session{
		Key: iam.AccessKeyID("ASIA" + id), Kind: iam.SessionSelf, Parent: u.Ref(), ParentID: u.ID, Name: "work",
		Issued: iam.At(Now.Add(-time.Hour)), Expires: iam.At(Now.Add(time.Hour)), Policies: []string{w.document("")},
	}
	secret := "secret of " + string(s.Key)
	s.Secret = iam.Sealed(secret)
	w.Store.Secret(s.Key, secret)
	index := w.Store.Write(iam.Change{Session: s})
	w.callers = append(w.callers, sigv4.Credentials{AccessKeyID: s.Key, Secret: secret, Token: w.Store.Token(s.Key, index, s.Expires)})
}

// expiredPolicy allows everything. For every user, its attachment expires at Now, and a group that has it expired an hour earlier.
func expiredPolicy(account iam.AccountID) *iam.Policy {
	everything := `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"*","Resource":"*"}}`
	return &iam.Policy{Account: account, Name: "former", Path: "/", ID: iam.UniqueID("ANPA" + string(account)), Versions: []iam.PolicyVersion{{Number: 1, Document: everything}}, Default: 1, Next: 2}
}

// Live changes data of an account that no other account may observe: its users, their policies, and the policies of its
// buckets, which admit no other account. Its callers then send requests, in a number proportional to seed.
func (w *World) Live(ctx context.Context, account iam.AccountID, seed uint64) error {
	w.random = rand.New(rand.NewPCG(seed, 37))
	w.callers = slices.DeleteFunc(w.callers, func(c sigv4.Credentials) bool { return w.AccountOf(c) == account })
	others := w.callers
	w.callers = nil
	for n := range 4 {
		w.user(account, n)
	}
	for n := range 2 {
		b := &iam.Bucket{Name: fmt.Sprintf("b%d-%s", n, account), Account: account}
		if w.chance(70) {
			b.Policy = w.document(`"Principal":{"AWS":"` + string(account) + `"},`)
		}
		w.Store.Write(iam.Change{Bucket: b})
	}
	if err := w.Sidecar.Wait(ctx, w.Store.View().Index()); err != nil {
		return err
	}
	for range 20 * seed {
		q, d := sidecar.FromHTTP(w.Case().Received()), sidecar.Decision{}
		w.Sidecar.Authorize(ctx, &q, &d)
	}
	w.callers = append(others, w.callers...)
	return nil
}

// AccountOf returns the account of a caller, or "" for an anonymous caller.
func (w *World) AccountOf(c sigv4.Credentials) iam.AccountID {
	if identity, ok := authz.Resolve(w.Store.View(), c.AccessKeyID); ok {
		return identity.Principal.Account
	}
	return ""
}

func (w *World) principal() string {
	account := string(pick(w, accounts...))
	return pick(w, `"*"`, `{"AWS":"`+account+`"}`, `{"AWS":"arn:aws:iam::`+account+`:user/user1"}`)
}

// document returns a policy that mostly allows, and denies under conditions.
func (w *World) document(principal string) string {
	statements := make([]string, 0, 3)
	for n := range 1 + w.random.IntN(3) {
		effect, condition := "Allow", ""
		if n > 0 && w.chance(70) {
			effect = "Deny"
		}
		if effect == "Deny" || w.chance(25) {
			condition = `,"Condition":` + w.condition()
		}
		action := pick(w, "s3:*", "s3:*", "s3:Get*", "s3:GetObject*", "s3:PutObject", "s3:List*", "s3:GetObjectVersion")
		resource := pick(w, "*", "*", "arn:aws:s3:::*", "arn:aws:s3:::b0-*", "arn:aws:s3:::*/home/*")
		statements = append(statements, fmt.Sprintf(`{"Effect":%q,%s"Action":%q,"Resource":%q%s}`, effect, principal, action, resource, condition))
	}
	return `{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`
}

func (w *World) condition() string {
	c := pick(w, w.conditions...)
	return fmt.Sprintf(`{%q:{%q:%q}}`, c[0], c[1], c[2])
}

// conditions are operators, keys and values.
var conditions = [][3]string{
	{"IpAddress", "aws:SourceIp", "10.0.0.0/8"}, {"NotIpAddress", "aws:SourceIp", "192.0.2.0/24"}, {"StringLike", "aws:SourceIp", "10.*"},
	{"Bool", "aws:SecureTransport", "false"}, {"NumericLessThan", "s3:TlsVersion", "1.3"}, {"Null", "s3:TlsVersion", "true"},
	{"StringLike", "aws:UserAgent", "bad*"}, {"StringLike", "aws:Referer", "http://bad/*"}, {"Null", "aws:Referer", "true"},
	{"StringEquals", "s3:authType", "REST-QUERY-STRING"}, {"StringNotEquals", "s3:authType", "REST-HEADER"},
	{"StringEquals", "s3:signatureversion", "AWS"}, {"StringNotEquals", "s3:signatureversion", "AWS4-HMAC-SHA256"},
	{"NumericGreaterThan", "s3:signatureAge", "600000"}, {"StringEquals", "s3:x-amz-content-sha256", "UNSIGNED-PAYLOAD"},
	{"StringLike", "s3:prefix", "home/*"}, {"StringNotLike", "s3:prefix", "home/*"}, {"Null", "s3:prefix", "true"}, {"StringEquals", "s3:delimiter", "/"},
	{"NumericGreaterThan", "s3:max-keys", "10"}, {"StringEquals", "s3:x-amz-acl", "public-read"}, {"StringEquals", "s3:VersionId", "v1"},
	{"StringEquals", "s3:x-amz-storage-class", "GLACIER"}, {"StringEquals", "s3:ExistingObjectTag/class", "secret"},
	{"StringNotEquals", "aws:ResourceAccount", "${aws:PrincipalAccount}"}, {"StringEquals", "s3:ResourceAccount", "111111111111"},
	{"StringEquals", "aws:PrincipalTag/team", "red"}, {"StringEquals", "aws:username", "user1"}, {"StringNotEquals", "aws:RequestedRegion", Region},
	{"StringEquals", "aws:PrincipalAccount", "222222222222"}, {"StringNotLike", "aws:PrincipalArn", "arn:aws:iam::*:user/user2"},
}

// Case is one request.
type Case struct {
	Who            sigv4.Credentials // zero: anonymous
	Method, Target string
	Bucket         string
	Headers        [][2]string
	Remote         netip.Addr
	TLS            string // "1.2", "1.3" or empty
	Presigned      bool
	Source         string   // the bucket that a copy reads from
	Tags           []s3.Tag // of the object that the target names, or that a copy reads
	Body           []byte   // a list of objects to delete, or a browser form; nil if the body does not affect the decision
	Form           string   // the media type of a browser form
	// Noise is a parameter that the client adds if the S3 server accepts arbitrary ones. Its name is one that webhooks
	// use for a condition key.
	Noise [2]string
}

// Case generates the next request.
func (w *World) Case() *Case {
	c := &Case{
		Who: pick(w, w.callers...), Bucket: pick(w, w.buckets...), TLS: pick(w, "", "1.2", "1.3"),
		Remote: netip.MustParseAddr(pick(w, "10.1.2.3", "::ffff:10.1.2.3", "192.0.2.1", "2001:db8::1")), Tags: []s3.Tag{{Name: "class", Value: pick(w, "open", "secret")}},
	}
	c.Presigned = c.Who.AccessKeyID != "" && w.chance(20)
	switch object := "/" + c.Bucket + pick(w, "/a", "/home/a", "/home%2Fa%20b"); w.random.IntN(11) {
	case 0:
		c.Method, c.Target = "GET", object+"?versionId=v1"
	case 1, 2:
		c.Method, c.Target = "GET", "/"+c.Bucket+"?list-type=2"+pick(w, "", "&prefix=home%2Fa&delimiter=%2F", "&prefix=secret&max-keys=7", "&max-keys=100")
	case 3:
		c.Method, c.Target = "PUT", object
		if w.chance(30) {
			c.Headers = append(c.Headers, [2]string{"X-Amz-Storage-Class", pick(w, "GLACIER", "STANDARD")})
		}
		if w.chance(30) {
			c.Headers = append(c.Headers, [2]string{"X-Amz-Acl", pick(w, "public-read", "private")})
		}
	case 4:
		c.Method, c.Target = "DELETE", object
	case 5:
		c.Method, c.Target, c.Source = "PUT", "/"+c.Bucket+"/copy", pick(w, w.buckets...)
		c.Headers = append(c.Headers, [2]string{"X-Amz-Copy-Source", "/" + c.Source + pick(w, "/a", "/home/a")})
		if w.chance(50) {
			c.Headers = append(c.Headers, [2]string{"X-Amz-Tagging-Directive", "REPLACE"})
		}
	case 6:
		c.Method, c.Target = "POST", "/"+c.Bucket+"?delete"
		c.Body = []byte("<Delete><Object><Key>" + pick(w, "a", "home/a") + "</Key></Object><Object><Key>home/b</Key></Object></Delete>")
		sum := md5.Sum(c.Body)
		c.Headers = append(c.Headers, [2]string{"Content-Md5", base64.StdEncoding.EncodeToString(sum[:])})
	case 7:
		c.Method, c.Target, c.Presigned = "POST", "/"+c.Bucket, false
		c.fill(pick(w, "a", "home/a"))
	default:
		c.Method, c.Target = pick(w, "GET", "HEAD"), object
	}
	if w.chance(20) && c.Form == "" && !strings.Contains(c.Target, "?") {
		c.Target += "?prefix=home/a" // means nothing on an object
	}
	c.Noise = pick(w, [][2]string{{"SourceIp", "192.0.2.1"}, {"SecureTransport", "true"}, {"authType", "REST-HEADER"}, {"UserAgent", "x"}, {"versionid", "v2"}, {"prefix", "home/a"}}...)
	c.Headers = append(c.Headers, [2]string{"User-Agent", pick(w, "bad agent", "aws-cli/2")})
	if w.chance(50) {
		c.Headers = append(c.Headers, [2]string{"Referer", pick(w, "http://bad/a", "http://good/a")})
	}
	return c
}

// fill builds a browser form that uploads an object, signed by the caller.
func (c *Case) fill(key string) {
	fields, at := [][2]string{{"key", key}}, Now.UTC()
	if c.Who.AccessKeyID != "" {
		scope := sigv4.Scope{Date: at.Format("20060102"), Region: Region, Service: sigv4.S3}
		fields = append(fields, [][2]string{
			{"x-amz-algorithm", sigv4.HMACSHA256.String()}, {"x-amz-credential", string(c.Who.AccessKeyID) + "/" + scope.String()}, {"x-amz-date", at.Format("20060102T150405Z")},
		}...)
		if c.Who.Token != "" {
			fields = append(fields, [2]string{"x-amz-security-token", c.Who.Token})
		}
		conditions := []map[string]string{{"bucket": c.Bucket}}
		for _, f := range fields {
			conditions = append(conditions, map[string]string{f[0]: f[1]})
		}
		policy, err := json.Marshal(map[string]any{"expiration": at.Add(time.Hour).Format(time.RFC3339), "conditions": conditions})
		if err != nil {
			panic(err)
		}
		text, day := base64.StdEncoding.EncodeToString(policy), sigv4.DeriveDayKey(c.Who.Secret, scope)
		mac := hmac.New(sha256.New, day[:])
		mac.Write([]byte(text))
		fields = append(fields, [2]string{"policy", text}, [2]string{"x-amz-signature", hex.EncodeToString(mac.Sum(nil))})
	}
	var body bytes.Buffer
	form := multipart.NewWriter(&body) // writing into memory does not fail
	for _, f := range fields {
		_ = form.WriteField(f[0], f[1])
	}
	file, _ := form.CreateFormFile("file", "a.txt")
	_, _ = file.Write([]byte("hello"))
	_ = form.Close()
	c.Body, c.Form = body.Bytes(), form.FormDataContentType()
}

// Received returns the request as a net/http server receives it.
func (c *Case) Received() *http.Request {
	sent, err := http.NewRequest(c.Method, "http://"+Host+c.Target, bytes.NewReader(c.Body))
	if err != nil {
		panic(err)
	}
	if c.Form != "" {
		sent.Header.Set("Content-Type", c.Form)
	}
	for _, h := range c.Headers {
		sent.Header.Add(h[0], h[1])
	}
	switch {
	case c.Form != "": // the form carries its own signature
	case c.Presigned:
		err = sigv4.Presign(sent, c.Who, Region, sigv4.S3, 3600, iam.At(Now))
	case c.Who.AccessKeyID != "":
		err = sigv4.Sign(sent, c.Who, Region, sigv4.S3, sigv4.UnsignedPayload, iam.At(Now))
	}
	var wire bytes.Buffer
	if err == nil {
		err = sent.Write(&wire)
	}
	var r *http.Request
	if err == nil {
		r, err = http.ReadRequest(bufio.NewReader(&wire))
	}
	if err != nil {
		panic(err)
	}
	r.RemoteAddr = netip.AddrPortFrom(c.Remote, 1234).String()
	if c.TLS != "" {
		r.TLS = &tls.ConnectionState{Version: map[string]uint16{"1.2": tls.VersionTLS12, "1.3": tls.VersionTLS13}[c.TLS]}
	}
	return r
}

func (c *Case) signature() s3.Signature {
	if c.Who.AccessKeyID == "" {
		return s3.Signature{}
	}
	s := s3.Signature{AuthType: c.AuthType(), Version: sigv4.HMACSHA256.String(), Payload: sigv4.UnsignedPayload}
	if c.Form != "" {
		s.Payload = ""
	}
	return s
}

// AuthType returns the request's value of the condition key s3:authType.
func (c *Case) AuthType() string {
	switch {
	case c.Form != "":
		return "POST"
	case c.Presigned:
		return "REST-QUERY-STRING"
	}
	return "REST-HEADER"
}
