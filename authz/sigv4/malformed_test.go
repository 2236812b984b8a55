package sigv4

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

// Without these checks, a leaked signing key would not expire with its day.
func TestTheScopeOfAnotherDayIsRejected(t *testing.T) {
	presigned := editTarget(alice.presign(request("GET", "/b/k"), 60), "20261124%2F", "20261101%2F")
	form := alice.form(nil).set("x-amz-credential", "AKIDALICE/20261101/eu-west-1/s3/aws4_request")
	for name, err := range map[string]error{"a presigned URL": refused(presigned)(), "a form": form.post("/b", "")} {
		if code(err) != AuthorizationQueryParametersError {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestAMalformedRequestIsRejectedBeforeItsSignatureIsVerified(t *testing.T) {
	get := request("GET", "/b/k")
	signed, presigned := alice.header(get, emptyHash), alice.presign(get, 60)
	var names []string
	for i := range MaxSignedHeaders {
		names = append(names, fmt.Sprint("header-", i))
	}
	twoHashes := request("PUT", "/b/k?X-Amz-Content-Sha256="+unsignedPayload, Header{"X-Amz-Content-Sha256", emptyHash})
	rules := learnt(t, signed) // so that the fast path is tried first
	for name, row := range map[string]struct {
		request Request
		want    iam.Code
	}{
		"an empty access key":       {edit(signed, "Authorization", alice.id, ""), AuthorizationHeaderMalformed},
		"a long access key":         {edit(signed, "Authorization", alice.id, strings.Repeat("A", maxAccessKeyID+1)), AuthorizationHeaderMalformed},
		"an unprintable access key": {edit(signed, "Authorization", alice.id, "AKID\x1b"), AuthorizationHeaderMalformed},
		"too many signed headers":   {alice.header(get, emptyHash, names...), AuthorizationHeaderMalformed},
		"a relative path":           {alice.header(request("GET", "b/k"), emptyHash), InvalidURI},
		"a lifetime of zero":        {alice.presign(get, 0), AuthorizationQueryParametersError},
		"an invalid time":           {editTarget(presigned, "T093000Z", "T096000Z"), AuthorizationQueryParametersError},
		"two payload hashes":        {alice.presign(twoHashes, 60), InvalidArgument},
	} {
		if _, err := rules.Parse(&row.request, iam.At(now)); code(err) != row.want {
			t.Errorf("%s: got %v, want %s", name, err, row.want)
		}
	}
}

func TestAQueryRequestIsRejectedIfItsBodyWasNotHashed(t *testing.T) {
	caller := alice
	caller.service = IAM
	if _, err := caller.verify(caller.header(request("POST", "/"), strings.Repeat("0", 64)), QueryRules(), now); code(err) != iam.InternalFailure {
		t.Errorf("got %v, want InternalFailure", err)
	}
}

func TestAFormMustMatchItsPolicyAndAlgorithmExactly(t *testing.T) {
	asymmetric := alice.form(nil).set("x-amz-algorithm", algorithmECDSA).set("x-amz-credential", alice.id+"/"+alice.scopeECDSA())
	acl := [][2]string{{"acl", "public-read-write"}}
	for name, row := range map[string]struct {
		form browser
		want iam.Code
	}{
		"a field equals its condition":       {alice.form(acl, `{"acl":"public-read-write"}`), code(nil)},
		"a field only starts with the value": {alice.form(acl, `{"acl":"public-read"}`), iam.AccessDenied},
		"the policy has no expiration":       {alice.formWith(nil, `{"conditions":[]}`), InvalidPolicyDocument},
		"the algorithm is another":           {asymmetric, AuthorizationQueryParametersError},
		"the time is invalid":                {alice.form(nil).set("x-amz-date", "20261124T096000Z"), AuthorizationQueryParametersError},
	} {
		if err := row.form.post("/b", "hello"); code(err) != row.want {
			t.Errorf("%s: got %v, want %s", name, err, row.want)
		}
	}
	if err := alice.form(nil).post("/b2", "hello"); code(err) != iam.AccessDenied {
		t.Errorf("a form for bucket b, posted to b2: got %v", err)
	}
}

func TestABodyWithMalformedFramingIsRejected(t *testing.T) {
	const crc32 = "x-amz-checksum-crc32"
	unsigned := alice.upload(strings.Repeat("x", 0xff), 0xff, streamingUnsignedTrailer, crc32)
	withHead := func(head string) string { return head + strings.TrimPrefix(unsigned.body(), "ff\r\n") }
	twice := alice.upload("data", 8, streamingUnsignedTrailer, crc32, crc32)
	reordered := alice.upload("data", 8, streamingSignedTrailer, crc32)
	slices.Reverse(reordered.trailer)
	unannounced := alice.upload("data", 8, streamingSigned)
	unannounced.trailer = []string{trailerSignature + ":0"}
	for name, row := range map[string]struct {
		request Request
		body    string
		want    iam.Code
	}{
		"a size is not hexadecimal":          {unsigned.request, withHead("z\r\n"), IncompleteBody},
		"a size ends without CR":             {unsigned.request, withHead("ff\n"), IncompleteBody},
		"an unsigned chunk has an extension": {unsigned.request, withHead("ff;x\r\n"), IncompleteBody},
		"other bytes follow the trailer":     {unsigned.request, strings.TrimSuffix(unsigned.body(), "\r\n\r\n") + "\n\r\nxx", IncompleteBody},
		"a checksum is announced twice":      {twice.request, twice.body(), InvalidRequest},
		"a checksum follows the signature":   {reordered.request, reordered.body(), MalformedTrailerError},
		"a trailer is not announced":         {unannounced.request, unannounced.body(), MalformedTrailerError},
		"the length is not a number":         {alice.header(request("PUT", "/b/k", Header{"Content-Length", "x"}), unsignedPayload), "", InvalidRequest},
	} {
		if _, err := receive(row.request, strings.NewReader(row.body)); code(err) != row.want {
			t.Errorf("%s: got %v, want %s", name, err, row.want)
		}
	}
}

func TestAnOversizedECDSASignatureIsRejected(t *testing.T) {
	r := edit(alice.headerECDSA(request("GET", "/b/k"), emptyHash), "Authorization", "Signature=", "Signature="+strings.Repeat("0", maxECDSA))
	if _, err := receive(r, strings.NewReader("")); code(err) != iam.SignatureDoesNotMatch {
		t.Errorf("got %v, want SignatureDoesNotMatch", err)
	}
}

func TestOnlyDaysOfTheCalendarAreAccepted(t *testing.T) {
	for day, want := range map[string]bool{"20280229": true, "20270229": false, "20260431": false, "20260631": false, "20260931": false, "20260001": false, "20260100": false} {
		if _, got := parseBasicISO(day + "T000000Z"); got != want {
			t.Errorf("%s is accepted: %t", day, got)
		}
	}
}

func TestAuthTypeDistinguishesPresignedURLsFromSignedHeaders(t *testing.T) {
	get := request("GET", "/b/k")
	for want, r := range map[string]Request{"REST-HEADER": alice.header(get, emptyHash), "REST-QUERY-STRING": alice.presign(get, 60)} {
		rules := S3Rules("eu-west-1")
		c, err := rules.Parse(&r, iam.At(now))
		if err != nil {
			t.Fatal(err)
		}
		attested, err := rules.ParseStringToSign(new(c.Attest(60)), iam.At(now))
		if err != nil || c.AuthType() != want || attested.AuthType() != want {
			t.Errorf("got %q, and %q if attested, want %q; %v", c.AuthType(), attested.AuthType(), want, err)
		}
	}
}
