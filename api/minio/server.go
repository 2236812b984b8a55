package minio

import (
	"strings"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/version"
)

var started = time.Now()

// info reports that this server is online. MinIO's information about disks has no
// equivalent.
func info(r *Request) (any, error) {
	server := map[string]any{
		"state": "online", "endpoint": r.Host, "uptime": int(time.Since(started).Seconds()), "version": version.String(),
		"network": map[string]string{r.Host: "online"}, "drives": []any{},
	}
	return map[string]any{"mode": "online", "servers": []any{server}, "backend": map[string]string{"backendType": "Erasure"}}, nil
}

// alternatives maps the name prefixes of unsupported calls to a remedy.
var alternatives = []struct{ prefix, remedy string }{
	{"export-iam", "Use `doorward export`, whose output contains no secrets."},
	{"import-iam", "Use `doorward import minio FILE`."},
	{"idp/ldap/", "Use `doorward ldap` for the policies of groups. Users of a directory sign in with AssumeRoleWithLDAPIdentity: see the page on temporary credentials."},
	{"idp-config/ldap", "Configure the directory with the node setting ldap.url: see the page on temporary credentials."},
	{"idp", "Create identity providers with `aws iam create-open-id-connect-provider`: see the page on temporary credentials."},
	{"", "Manage the S3 server itself with its own tools."},
}

// unsupportedCall returns a call that fails with NotImplemented and a remedy.
func unsupportedCall(name string) *Call {
	return &Call{Name: "unknown", run: func(*Request) (any, error) {
		for _, row := range alternatives {
			if strings.HasPrefix(name, row.prefix) {
				return nil, iam.Errorf(notImplemented, "Doorward does not support the MinIO call %s. %s", name, row.remedy)
			}
		}
		return nil, nil
	}}
}
