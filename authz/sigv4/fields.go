package sigv4

import "github.com/doorward/doorward/authz/head"

// once are the fields that decide about the signature or the body, and would count
// once if they were there twice.
var once = head.SetOf(head.Host, head.Authorization, head.AmzDate, head.SecurityToken, head.ContentSHA256, head.RegionSet,
	head.ContentLength, head.DecodedContentLength, head.Trailer)

// toSign are the x-amz-* fields that have to be signed if they are there. The hash of the
// body is in the signature by its value; see presignedPayload.
var toSign = head.Amz &^ head.SetOf(head.ContentSHA256)

// paramSet is a set of query parameters, one bit each.
type paramSet uint16

// params are the query parameters of a presigned URL, still percent-encoded.
type params struct {
	algorithm, credential, date, expires, signedHeaders, signature string
	token, payload, regionSet                                      string
	seen, repeated                                                 paramSet
}

const (
	paramAlgorithm paramSet = 1 << iota
	paramCredential
	paramDate
	paramExpires
	paramSignedHeaders
	paramSignature
	paramToken
	paramPayload
	paramRegionSet
	paramV2 // AWSAccessKeyId, of Signature Version 2

	// paramsRequired make a presigned URL when all are there; paramsTelling are
	// those that nothing but a presigned URL carries.
	paramsRequired = paramAlgorithm | paramCredential | paramDate | paramExpires | paramSignedHeaders | paramSignature
	paramsTelling  = paramsRequired&^paramDate | paramToken
)

// add takes one parameter, the name in canonical form and the value as it was
// sent, and returns the bit of the parameter, zero if it is not known.
//
// Names are compared case-sensitively, as S3 does. One that is right but for its case
// counts as a repetition, so that nobody who reads the URL with other eyes sees a
// parameter that was not checked.
func (p *params) add(name, value string) (bit paramSet) {
	var slot *string
	switch name {
	case "X-Amz-Algorithm":
		slot, bit = &p.algorithm, paramAlgorithm
	case "X-Amz-Content-Sha256":
		slot, bit = &p.payload, paramPayload
	case "X-Amz-Credential":
		slot, bit = &p.credential, paramCredential
	case "X-Amz-Date":
		slot, bit = &p.date, paramDate
	case "X-Amz-Expires":
		slot, bit = &p.expires, paramExpires
	case "X-Amz-Region-Set":
		slot, bit = &p.regionSet, paramRegionSet
	case "X-Amz-Security-Token", "x-amz-security-token": // some SDKs use the second spelling for S3
		slot, bit = &p.token, paramToken
	case "X-Amz-Signature":
		slot, bit = &p.signature, paramSignature
	case "X-Amz-SignedHeaders":
		slot, bit = &p.signedHeaders, paramSignedHeaders
	default:
		if len(name) >= len("X-Amz-Date") {
			bit = misspelt(name)
			p.seen, p.repeated = p.seen|bit, p.repeated|bit
		}
		return bit
	}
	p.repeated |= p.seen & bit
	p.seen |= bit
	*slot = value
	return bit
}

// missing names a parameter that a presigned URL of a Query service has to have and
// this one has not. It needs no X-Amz-Expires: without one it is good for as long as
// a header signature.
func (p *params) missing() string {
	for _, required := range [...]struct {
		bit  paramSet
		name string
	}{{paramCredential, "X-Amz-Credential"}, {paramDate, "X-Amz-Date"}, {paramSignedHeaders, "X-Amz-SignedHeaders"}, {paramSignature, "X-Amz-Signature"}} {
		if p.seen&required.bit == 0 {
			return required.name
		}
	}
	return ""
}

// misspelt returns the bit of the parameter that name is in another case. The
// access key id of Signature Version 2 has its bit in every case.
func misspelt(name string) paramSet {
	if equalFold(name, "awsaccesskeyid") {
		return paramV2
	}
	if !hasPrefixFold(name, "x-amz-") {
		return 0
	}
	for i, suffix := range [...]string{"algorithm", "credential", "date", "expires", "signedheaders",
		"signature", "security-token", "content-sha256", "region-set"} {
		if equalFold(name[len("x-amz-"):], suffix) {
			return 1 << i
		}
	}
	return 0
}
