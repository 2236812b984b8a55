package sidecar

import (
	"context"
	"net/netip"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

func deny(operator, key, value string) string {
	return `{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{"` + operator + `":{"` + key + `":"` + value + `"}}}`
}

// who writes a user with policies and returns its key.
func (w *world) who(name string, statements ...string) string {
	id := "AKIA" + strings.ToUpper(name)
	w.key(w.user(name, document(statements...)).Ref(), id)
	return id
}

func TestAQuestionAboutABucketCountsWhoseItIs(t *testing.T) {
	t.Parallel()
	const tenant, other = iam.AccountID("111111111111"), iam.AccountID("222222222222")
	w := newWorld(t)
	w.key(iam.Ref{Account: other, Kind: iam.KindRoot}, "AKIAROOT")
	w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "vault", Account: tenant}}, iam.Change{Bucket: &iam.Bucket{Name: "own", Account: other}},
		iam.Change{Bucket: &iam.Bucket{Name: "shared", Account: tenant, Policy: document(`{"Effect":"Allow","Principal":{"AWS":"222222222222"},"Action":"s3:GetObject","Resource":"arn:aws:s3:::shared/*"}`)}})
	w.caughtUp(w.auth)
	for _, row := range []struct {
		action, resource string
		want             authz.Effect
	}{
		{"s3:GetObject", "arn:aws:s3:::own/a", authz.Allow},
		{"s3:GetObject", "arn:aws:s3:::vault/a", authz.Deny},
		{"s3:PutBucketPolicy", "arn:aws:s3:::vault", authz.Deny},
		{"s3:GetObject", "arn:aws:s3:::of-no-account/a", authz.Deny},
		{"s3:GetObject", "arn:aws:s3:::shared/a", authz.Allow},
		{"s3:PutObject", "arn:aws:s3:::shared/a", authz.Deny},
		{"s3:CreateBucket", "arn:aws:s3:::new", authz.Allow},
		{"s3:ListAllMyBuckets", "*", authz.Allow},
		{"s3:ListAllMyBuckets", "arn:aws:s3:::*", authz.Allow},
		{"sts:AssumeRole", "*", authz.Allow},
		{"admin:ExportIAM", "*", authz.Deny}, // of the server, which is the first account's
		{"s3:ListenNotification", "*", authz.Deny},
	} {
		if d := w.stated(cred("AKIAROOT"), row.action, row.resource); d.Effect != row.want {
			t.Errorf("%s on %s: %v (%s), want %v", row.action, row.resource, d.Effect, d.Message(), row.want)
		}
	}
}

func TestAnIPv4AddressIsOneAddressHoweverItIsWritten(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	network, text := w.who("network", readAll, deny("IpAddress", "aws:SourceIp", "10.0.0.0/8")), w.who("text", readAll, deny("StringLike", "aws:SourceIp", "10.*"))
	w.caughtUp(w.auth)
	for _, id := range []string{network, text} {
		for address, want := range map[string]iam.Code{"10.1.2.3": iam.AccessDenied, "::ffff:10.1.2.3": iam.AccessDenied, "::ffff:11.1.2.3": ""} {
			q := w.signed(cred(id), "GET", "/bucket/a")
			q.Remote = netip.MustParseAddr(address)
			w.want(decide(t, w.auth, q), want)
		}
	}
	w.want(w.stated(cred(network), "s3:GetObject", "arn:aws:s3:::bucket/a", protocol.Pair{Name: "aws:SourceIp", Value: "::ffff:10.1.2.3"}), iam.AccessDenied)
}

func TestAllValuesOfAFactCount(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	denied, allowed := w.who("denied", readAll, deny("StringEquals", "s3:ExistingObjectTag/class", "secret")),
		w.who("allowed", `{"Effect":"Allow","Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/class":"open"}}}`)
	w.caughtUp(w.auth)
	all := protocol.Pair{Name: "s3:ExistingObjectTag/*"}
	class := func(value string) protocol.Pair {
		return protocol.Pair{Name: "s3:ExistingObjectTag/class", Value: value}
	}
	for _, row := range []struct {
		id    string
		facts []protocol.Pair
		want  iam.Code
	}{
		{denied, []protocol.Pair{class("open"), all}, ""},
		{denied, []protocol.Pair{class("open"), class("secret"), all}, iam.AccessDenied},
		{denied, []protocol.Pair{class("secret"), class("open"), all}, iam.AccessDenied},
		{denied, []protocol.Pair{class("open"), {Name: "s3:ExistingObjectTag/Class", Value: "secret"}, all}, ""}, // another tag
		{allowed, []protocol.Pair{class("open"), all}, ""},
		{allowed, []protocol.Pair{class("secret"), class("open"), all}, iam.AccessDenied},
	} {
		q := w.signed(cred(row.id), "GET", "/bucket/a")
		q.Facts = row.facts
		w.want(decide(t, w.auth, q), row.want)
	}
}

// TestMissingContextNeverDisablesADeny asks without the one thing that a policy wants to know.
func TestMissingContextNeverDisablesADeny(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	age, network, tls := w.who("age", readAll, deny("NumericGreaterThan", "s3:signatureAge", "600000")),
		w.who("network", readAll, deny("IpAddress", "aws:SourceIp", "10.0.0.0/8")), w.who("tls", readAll, deny("NumericLessThan", "s3:TlsVersion", "1.2"))
	prefix := w.who("prefix", readAll, deny("StringLike", "s3:prefix", "secret/*"))
	w.caughtUp(w.auth)
	need := func(name string, d Decision, missing string) {
		t.Helper()
		if d.Effect != authz.Need || strings.Join(d.Missing, ",") != missing || !strings.Contains(d.Message(), missing) {
			t.Errorf("%s: %v, missing %q: %s", name, d.Effect, d.Missing, d.Message())
		}
	}
	unaddressed, unversioned := w.signed(cred(network), "GET", "/bucket/a"), w.signed(cred(tls), "GET", "/bucket/a")
	unaddressed.Remote, unversioned.Secure = netip.Addr{}, true
	need("no address", decide(t, w.auth, unaddressed), "aws:SourceIp")
	need("no version of TLS", decide(t, w.auth, unversioned), "s3:TlsVersion")
	unversioned.Secure = false
	w.want(decide(t, w.auth, unversioned), "")

	const object, bucket = "arn:aws:s3:::bucket/a", "arn:aws:s3:::bucket"
	need("a server that does not say the age", w.stated(cred(age), "s3:GetObject", object), "s3:signatureAge")
	need("a server that does not say the address", w.stated(cred(network), "s3:GetObject", object), "aws:SourceIp")
	need("a server that does not say the prefix", w.stated(cred(prefix), "s3:ListBucket", bucket), "s3:prefix")
	w.want(w.stated(cred(prefix), "s3:GetObject", object), "") // which has none
	w.want(w.stated(cred(prefix), "s3:ListBucket", bucket, protocol.Pair{Name: "s3:prefix", Value: "secret/a"}), iam.AccessDenied)

	q := &Question{AccessKey: iam.AccessKeyID(prefix), Told: func(key string) bool { return key == "s3:prefix" }}
	var d Decision
	inspection, err := w.auth.Inspect(context.Background(), q, &d)
	if err != nil {
		t.Fatal(err)
	}
	defer inspection.Close()
	inspection.Ask("s3:ListBucket", bucket)
	w.want(d, "")
}

// TestAParameterThatMeansNothingIsNoConditionKey has a client add ?prefix= to a request for an object.
func TestAParameterThatMeansNothingIsNoConditionKey(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id := w.who("home", readAll, `{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{"StringNotLike":{"s3:prefix":"home/*"}}}`)
	w.caughtUp(w.auth)
	w.want(w.ask(w.auth, cred(id), "GET", "/bucket/a?prefix=home/a"), iam.AccessDenied)
	w.want(w.stated(cred(id), "s3:GetObject", "arn:aws:s3:::bucket/a", protocol.Pair{Name: "s3:prefix", Value: "home/a"}), iam.AccessDenied)
}
