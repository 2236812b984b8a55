package gateway

import (
	"net/http"
	"slices"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/internal/lifecycle"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

var errFoldersUnsupported = newS3Error(s3.NotImplemented, http.StatusNotImplemented,
	"The sidecar is older than the gateway, and cannot check the permissions that this request needs. An administrator must update it.")

// authorizeFolders denies the request unless the caller is also allowed each action on every object of its folder.
func (x *exchange) authorizeFolders(folders []protocol.Folder) (err error) {
	if len(folders) == 0 {
		return nil
	}
	q := x.authzRequest
	q.Folders = folders
	x.askForClients(&q.Remote, &q.Secure, func(bool) bool {
		var d sidecar.Decision
		x.gateway.config.Sidecar.AuthorizeObjects(x.in.Context(), &q, &d, func(*sidecar.Decision) {})
		switch {
		case d.Refusal == errFoldersUnsupported:
			err = errFoldersUnsupported
		case !d.Allowed():
			err = newDenialError(&d)
		}
		return err == nil
	})
	return err
}

// authorizeRules denies lifecycle rules by which the built-in server would delete what the caller cannot delete. The server receives
// the same document, and has the same parser.
func (x *exchange) authorizeRules(document []byte) error {
	if x.server.Product != compat.BuiltIn {
		return nil
	}
	rules, err := lifecycle.Parse(document)
	if err != nil {
		return err
	}
	var folders []protocol.Folder
	for _, rule := range rules {
		for _, action := range rule.Actions() {
			if f := (protocol.Folder{Action: action.Name(), Bucket: x.decision.Bucket, Prefix: rule.Folder()}); !slices.Contains(folders, f) {
				folders = append(folders, f)
			}
		}
	}
	err = x.authorizeFolders(folders)
	x.rulesChecked = err == nil
	return err
}
