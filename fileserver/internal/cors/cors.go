// Package cors parses the CORS rules of a bucket, and finds the rule for a request.
package cors

import (
	"encoding/xml"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/doorward/doorward/fileserver/internal/fault"
)

// S3's limits for the rules of a bucket.
const (
	MaxBytes = 64 << 10
	maxRules = 100
)

// Rule allows requests from origins.
type Rule struct {
	ID                                                        string `xml:",omitempty"`
	AllowedOrigin, AllowedMethod, AllowedHeader, ExposeHeader []string
	MaxAgeSeconds                                             *int32
}

// Rules are in the order of their document.
type Rules []Rule

// Parse applies no limits, so that the stored rules of earlier releases stay in effect.
func Parse(document []byte) (Rules, error) {
	var parsed struct {
		XMLName  xml.Name `xml:"CORSConfiguration"`
		CORSRule Rules
	}
	if err := xml.Unmarshal(document, &parsed); err != nil {
		return nil, fault.MalformedXML("The CORS rules are invalid: " + err.Error())
	}
	return parsed.CORSRule, nil
}

// Encode returns the document for a client.
func (rules Rules) Encode() []byte {
	text, _ := xml.Marshal(struct { // strings and numbers always have an encoding
		XMLName  xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ CORSConfiguration"`
		CORSRule Rules
	}{CORSRule: rules})
	return append([]byte(xml.Header), text...)
}

// IsMethod reports whether a rule can allow a method.
func IsMethod(method string) bool {
	return slices.Contains([]string{http.MethodGet, http.MethodHead, http.MethodPut, http.MethodPost, http.MethodDelete}, method)
}

// Validate rejects new rules that S3 would reject.
func (rules Rules) Validate() error {
	if len(rules) == 0 || len(rules) > maxRules {
		return fault.MalformedXML(fmt.Sprintf("The document has %d CORS rules, but a bucket can have 1 to %d.", len(rules), maxRules))
	}
	for _, r := range rules {
		if err := r.validate(); err != nil {
			return err
		}
	}
	return nil
}

func (r *Rule) validate() error {
	if len(r.AllowedOrigin) == 0 || len(r.AllowedMethod) == 0 {
		return fault.MalformedXML("Each CORS rule needs an AllowedOrigin and an AllowedMethod.")
	}
	for _, origin := range r.AllowedOrigin {
		if strings.Count(origin, "*") > 1 {
			return fault.InvalidRequest(fmt.Sprintf("The origin %q has more than one wildcard.", origin))
		}
	}
	for _, method := range r.AllowedMethod {
		if !IsMethod(method) {
			return fault.InvalidRequest(fmt.Sprintf("The method %q is invalid: it must be GET, HEAD, PUT, POST or DELETE.", method))
		}
	}
	for _, name := range slices.Concat(r.AllowedHeader, r.ExposeHeader) {
		if name != "" && !httpguts.ValidHeaderFieldName(name) {
			return fault.InvalidRequest(fmt.Sprintf("%q is not the name of a header.", name))
		}
	}
	return nil
}

// Request is a browser's request, or the one that its preflight announces.
type Request struct {
	Origin, Method string
	Headers        []string // in lower case
}

// Find returns the first rule that allows a request, or nil.
func (rules Rules) Find(q Request) *Rule {
	for i := range rules {
		if rules[i].allows(q) {
			return &rules[i]
		}
	}
	return nil
}

func (r *Rule) allows(q Request) bool {
	for _, name := range q.Headers {
		if !slices.ContainsFunc(r.AllowedHeader, func(pattern string) bool { return matches(strings.ToLower(pattern), name) }) {
			return false
		}
	}
	hasOrigin := slices.ContainsFunc(r.AllowedOrigin, func(pattern string) bool { return matches(pattern, q.Origin) })
	return hasOrigin && slices.Contains(r.AllowedMethod, q.Method)
}

// matches compares text with a pattern in which * stands for any characters.
func matches(pattern, text string) bool {
	pieces := strings.Split(pattern, "*")
	rest, isMatch := strings.CutPrefix(text, pieces[0])
	if len(pieces) == 1 {
		return isMatch && rest == ""
	}
	for _, piece := range pieces[1 : len(pieces)-1] {
		if isMatch {
			_, rest, isMatch = strings.Cut(rest, piece)
		}
	}
	return isMatch && strings.HasSuffix(rest, pieces[len(pieces)-1])
}

// SetHeaders adds the rule's headers to a complete response. Unlike S3, it also exposes the ETag, which a browser needs for a
// multipart upload, and the storage class and the user metadata of an object.
func (r *Rule) SetHeaders(response http.Header, q Request) {
	first := slices.IndexFunc(r.AllowedOrigin, func(pattern string) bool { return matches(pattern, q.Origin) })
	if r.AllowedOrigin[first] == "*" {
		response.Set("Access-Control-Allow-Origin", "*")
	} else {
		response.Set("Access-Control-Allow-Origin", q.Origin)
		response.Set("Access-Control-Allow-Credentials", "true")
	}
	response.Set("Access-Control-Allow-Methods", strings.Join(r.AllowedMethod, ", "))
	if len(q.Headers) > 0 {
		response.Set("Access-Control-Allow-Headers", strings.Join(q.Headers, ", "))
	}
	if r.MaxAgeSeconds != nil {
		response.Set("Access-Control-Max-Age", strconv.Itoa(int(*r.MaxAgeSeconds)))
	}
	response.Set("Vary", "Origin, Access-Control-Request-Headers, Access-Control-Request-Method")
	exposed := slices.Clone(r.ExposeHeader)
	for _, name := range append([]string{"ETag"}, listDescribing(response)...) {
		if !httpguts.HeaderValuesContainsToken(exposed, name) {
			exposed = append(exposed, name)
		}
	}
	response.Set("Access-Control-Expose-Headers", strings.Join(exposed, ", "))
}

// listDescribing returns the sorted names of the headers with the storage class and the user metadata.
func listDescribing(response http.Header) (names []string) {
	for name := range response {
		if name == "X-Amz-Storage-Class" || strings.HasPrefix(name, "X-Amz-Meta-") {
			names = append(names, strings.ToLower(name))
		}
	}
	slices.Sort(names)
	return names
}
