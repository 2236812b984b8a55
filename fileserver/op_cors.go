package fileserver

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/cors"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

const announcedMethod = "Access-Control-Request-Method"

func (x *exchange) getCORS() error {
	document, err := x.requireSetting(call.CORS, fault.NoCORS)
	if err != nil {
		return err
	}
	rules, err := cors.Parse(document)
	if err != nil {
		return fmt.Errorf("the stored CORS rules of %s are damaged: %v", x.Bucket, err)
	}
	x.writeXML(rules.Encode())
	return nil
}

func (x *exchange) putCORS() error {
	document, err := x.readSetting(cors.MaxBytes)
	if err != nil {
		return err
	}
	if err := s3.CheckWholeXML(document); err != nil {
		return err
	}
	rules, err := cors.Parse(document)
	if err != nil {
		return err
	}
	if err := rules.Validate(); err != nil {
		return err
	}
	return x.files.WriteSetting(&x.Request, call.CORS, document)
}

func (x *exchange) deleteCORS() error { return x.deleteSetting(call.CORS) }

// applyRule adds the headers of the bucket's rule that allows a request, and reports whether there is one.
func (x *exchange) applyRule(q cors.Request) (bool, error) {
	document, err := x.files.ReadSetting(x.Bucket, call.CORS)
	if document == nil {
		return false, err
	}
	rules, _ := cors.Parse(document) // damaged rules allow nothing
	rule := rules.Find(q)
	if rule != nil {
		rule.SetHeaders(x.out.Header, q)
	}
	return rule != nil, nil
}

func (x *exchange) preflight() error {
	q := cors.Request{Origin: x.get("Origin"), Method: x.get(announcedMethod)}
	if q.Origin == "" || !cors.IsMethod(q.Method) || x.Bucket == "" {
		return fault.BadRequest("BadRequest", "A preflight needs a bucket, the header Origin, and a method of S3 in "+announcedMethod+".")
	}
	for name := range strings.FieldsFuncSeq(x.getList("Access-Control-Request-Headers"), func(c rune) bool { return c == ',' }) {
		name = strings.ToLower(strings.TrimSpace(name))
		if !httpguts.ValidHeaderFieldName(name) {
			return fault.BadRequest("BadRequest", "Access-Control-Request-Headers must be a list of header names.")
		}
		q.Headers = append(q.Headers, name)
	}
	if isAllowed, err := x.applyRule(q); isAllowed || err != nil {
		return err
	}
	return fault.New("AccessForbidden", http.StatusForbidden, "No CORS rule of the bucket allows this origin, method and headers.",
		"Method", http.MethodOptions, "ResourceType", "BUCKET")
}

// addCORSHeaders completes any other response to a browser, including an error. As at S3, an announced method takes precedence.
func (x *exchange) addCORSHeaders() {
	if origin := x.get("Origin"); origin != "" && x.Bucket != "" && x.Operation != s3.OpCORSPreflight {
		_, _ = x.applyRule(cors.Request{Origin: origin, Method: cmp.Or(x.get(announcedMethod), x.in.Method)}) // the browser then rejects the response
	}
}
