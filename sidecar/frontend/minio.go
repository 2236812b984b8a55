package frontend

import (
	"crypto/subtle"
	"encoding/json"
	"io"
	"net/http"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// maxWebhook bounds the body of MinIO's question.
const maxWebhook = 1 << 20

// webhook is MinIO's question (access management plugin). The conditions hold the
// client's Authorization and token: they are never logged.
type webhook struct {
	Input struct {
		Account    string            `json:"account"`
		Action     string            `json:"action"`
		Bucket     string            `json:"bucket"`
		Object     string            `json:"object"`
		Conditions webhookConditions `json:"conditions"`
		// Claims are of a session or a service account of MinIO's own. MinIO has checked
		// that they belong to Account.
		Claims struct {
			Parent        string `json:"parent"`
			SessionPolicy string `json:"sessionPolicy"`
		} `json:"claims"`
	} `json:"input"`

	keepsACLs bool // the server does what ACLs say
}

// minio answers MinIO's access-management webhook. MinIO looks at the body alone,
// so "true" is written only for a decision that allows; everything else, trouble
// included, is "false". MinIO's own owner gets no better answer, and its question
// whether a request is merely not denied is answered as whether it is allowed.
//
// Read understands the question: RustFS asks in the same way and in another form.
func (d *doors) minio(w http.ResponseWriter, r *http.Request, read func([]byte, *webhook) error) {
	allowed, status := false, http.StatusOK
	if subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte(d.config.MinIOToken)) != 1 {
		status = http.StatusForbidden
	} else if body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxWebhook)); err != nil {
		status = http.StatusBadRequest
	} else if len(body) > 0 {
		// An empty body is MinIO's probe at its start.
		allowed, status = d.decideMinIO(r, body, read)
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	text := `{"result":false}`
	if allowed && status == http.StatusOK {
		text = `{"result":true}`
	}
	// MinIO that is gone denies by itself.
	_, _ = io.WriteString(w, text)
}

func (d *doors) readMinIO(body []byte, q *webhook) error {
	err := json.Unmarshal(body, q)
	q.dropSpoofable(d.config.MinIOBehindProxy)
	return err
}

func (d *doors) decideMinIO(r *http.Request, body []byte, read func([]byte, *webhook) error) (allowed bool, status int) {
	var q webhook
	if err := read(body, &q); err != nil {
		return false, http.StatusBadRequest
	}
	in := &q.Input
	if in.Claims.SessionPolicy != "" {
		// Doorward has never seen this policy, which must cut what the parent may.
		return false, http.StatusForbidden
	}
	if in.Conditions.hasInvalidID() {
		return false, http.StatusOK
	}
	id := in.Account
	if in.Claims.Parent != "" {
		id = strings.TrimPrefix(in.Claims.Parent, "custom:") // as MinIO's identity plugin names them
	}
	var decision sidecar.Decision
	inspection, err := d.authorizer.Inspect(r.Context(), &sidecar.Question{
		AccessKey: iam.AccessKeyID(id), Conditions: in.Conditions.pairs(), Told: in.Conditions.isAbsenceKnown,
	}, &decision)
	if err != nil {
		return false, decision.Status()
	}
	defer inspection.Close()
	if strings.EqualFold(in.Action, s3.ListAllMyBuckets.Name()) {
		// Who may do this sees every bucket of the server. For others it asks about each.
		if server, err := d.authorizer.Account(); err != nil || inspection.Principal().Account() != server {
			return false, http.StatusOK
		}
	}
	for n, need := range q.needs() {
		versioned := ""
		if n == 0 && in.Conditions.first("versionid") != "" {
			versioned = versionedAction(in.Action)
		}
		if !allows(inspection, need, versioned) {
			return false, http.StatusOK
		}
	}
	return true, http.StatusOK
}

// allows asks about one need. The action on a version, if there is one, takes the place of the other unless that is denied.
func allows(inspection sidecar.Inspection, n need, versioned string) bool {
	objects := inspection.Objects
	if n.below {
		objects = inspection.ObjectsBelow
	}
	resources, complete := objects(n.action, n.resource)
	for _, resource := range resources {
		answer := inspection.Ask(n.action, resource).Whole
		if versioned != "" && !answer.Explicit {
			answer = inspection.Ask(versioned, resource).Whole
		}
		if answer.Effect != authz.Allow && !(n.possibly && answer.Effect == authz.Deny && !answer.Explicit) {
			return false
		}
	}
	return complete
}

// versionedAction returns the action that is needed on a version of an object, for which MinIO asks
// as for the object itself; empty if there is none. In MinIO's own policies a Deny on the object's
// action denies its versions, and so it does here.
func versionedAction(action string) string {
	versioned, ok := s3.ParseAction(strings.Replace(action, "Object", "ObjectVersion", 1))
	if !ok || strings.EqualFold(versioned.Name(), action) {
		return ""
	}
	return versioned.Name()
}

func minioResource(bucket, object string) string {
	switch {
	case bucket == "":
		return "*"
	case object == "":
		return "arn:aws:s3:::" + bucket
	}
	return "arn:aws:s3:::" + bucket + "/" + object
}
