package api

import (
	"context"
	"encoding/xml"
	"net/http"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/usage"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// cephUsage is the only call of Ceph's admin API that the store serves. Billing scripts use it.
const cephUsage = "/admin/usage"

var cephRoute = route{
	Route: v1.Route{Pattern: "GET " + cephUsage, Permission: v1.ListUsage.Permission}, do: listCephUsage, maxBody: call.MaxBody, service: sigv4.S3,
	params: []form.Param{{Name: "uid"}, {Name: "start"}, {Name: "end"}, {Name: "show-entries"}, {Name: "show-summary"}, {Name: "format", Enum: []string{"json", "xml"}}},
}

// listCephUsage denies presigned URLs. A link to the object "usage" in a bucket named "admin" has the same signature, so the recipient
// of such a link could read the usage of its creator.
func listCephUsage(c *call.Call) (any, error) {
	if c.Proof.AuthType != "REST-HEADER" {
		return nil, iam.Errorf(iam.AccessDenied, "The request must be signed in the Authorization header.")
	}
	return usage.ListCephUsage(c)
}

// serveCeph responds as radosgw does, and like radosgw accepts signatures for S3.
func (s *Server) serveCeph(w http.ResponseWriter, r *http.Request, id string) {
	ctx, cancel := context.WithTimeout(r.Context(), s.node.Timeout)
	defer cancel()
	c := s.node.NewCall(ctx, r, id)
	defer c.End()
	answer, err := answerCeph(c)
	status := http.StatusOK
	if err != nil {
		told := form.RefusalOf(err)
		if told.Code == s3.MethodNotAllowed {
			told.Status = http.StatusMethodNotAllowed
		}
		c.RecordFailure(cephRoute.Pattern, err, &told)
		told.Announce(w.Header())
		status, answer = told.Status, cephError{Code: told.Code, Message: told.Message, RequestID: id}
	} else {
		c.RecordSuccess(w.Header(), cephRoute.Pattern)
	}
	if r.URL.Query().Get("format") != "xml" {
		form.WriteJSON(w, status, answer)
		return
	}
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	text, err := xml.Marshal(answer)
	if err != nil {
		panic(err) // the type cannot be encoded as XML
	}
	_, _ = w.Write(append([]byte(xml.Header), text...)) // a write error means that the client has disconnected
}

func answerCeph(c *call.Call) (any, error) {
	switch c.HTTP.Method {
	case http.MethodGet:
		return cephRoute.answer(c)
	case http.MethodDelete:
		return nil, iam.Errorf(s3.MethodNotAllowed, "Usage cannot be deleted. The store removes hourly usage after 35 days and daily usage after 13 months.")
	}
	return nil, iam.Errorf(s3.MethodNotAllowed, "The only supported call of Ceph's admin API is GET %s.", cephUsage)
}

type cephError struct {
	XMLName   xml.Name `json:"-" xml:"Error"`
	Code      iam.Code
	Message   string
	RequestID string `json:"RequestId" xml:"RequestId"`
	HostID    string `json:"HostId" xml:"HostId"`
}
