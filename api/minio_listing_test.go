package api

import (
	"context"
	"slices"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// listedSidecars are the given sidecars, which are never behind. Their first list lacks the reports, as after a start.
type listedSidecars struct {
	nodeapi.NoSidecars
	all   []nodeapi.Sidecar
	calls int
}

func (l *listedSidecars) Sidecars(context.Context) nodeapi.Sidecars {
	all := slices.Clone(l.all)
	for i := range all {
		if l.calls == 0 {
			all[i].Status = iam.SidecarStatus{}
		}
	}
	l.calls++
	return nodeapi.Sidecars{Sidecars: all}
}

func TestANewUserOfMinIOsAPIListsBucketsOnlyThroughAGateway(t *testing.T) {
	t.Parallel()
	plain := nodeapi.Sidecar{Address: "s3:50000", Connected: true, Status: iam.SidecarStatus{CertificateExpires: 1}}
	gateway, gone := plain, nodeapi.Sidecar{Address: "gone:50000"}
	gateway.Status.Gateways = []iam.GatewayStatus{{Address: "s3:9000"}}
	const manage = "iam:CreateUser iam:CreateAccessKey iam:DeleteUser iam:DeleteAccessKey"
	for name, row := range map[string]struct {
		sidecars []nodeapi.Sidecar
		actions  string
		lists    bool
	}{
		"a gateway filters the list":       {[]nodeapi.Sidecar{gateway, gone}, manage + " iam:PutUserPolicy", true},
		"there is no gateway":              {nil, manage + " iam:PutUserPolicy", false},
		"another server lists all buckets": {[]nodeapi.Sidecar{gateway, plain}, manage + " iam:PutUserPolicy", false},
		"the caller cannot put policies":   {[]nodeapi.Sidecar{gateway}, manage, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorldAs(t, call.Config{Sidecars: &listedSidecars{all: row.sidecars}})
			script := w.user("script", allow(row.actions, "*"))
			w.admins(script, "PUT", "add-user?accessKey=ann", object{"secretKey": "Correct-Horse-7"})
			if a := w.call(w.root, "GetUserPolicy", "UserName", "ann", "PolicyName", "list-buckets"); a.status == 200 != row.lists {
				t.Errorf("the policy: %s", a.body)
			}
			w.admins(script, "DELETE", "remove-user?accessKey=ann", nil)
			w.want(w.call(w.root, "GetUser", "UserName", "ann"), 404, "NoSuchEntity")
		})
	}
}
