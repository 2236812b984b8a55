package gateway

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
)

func TestEventsOfASession(t *testing.T) {
	t.Parallel()
	root, scheduler, own := tenant(t, "scheduling")
	_, _, other := tenant(t, "visited")
	for bucket, owner := range map[string]iam.AccountID{"scheduling": own, "visited": other} {
		if _, err := client.Change(t.Context(), operator(t), v1.AssignBucket, v1.Owner{Account: owner}, v1.BucketName.Is(bucket)); err != nil {
			t.Fatal(err)
		}
	}
	trust := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"` + string(own) + `"},"Action":["sts:AssumeRole","sts:SetSourceIdentity"]}]}`
	role, _, err := as(t, scheduler).CreateRole(t.Context(), client.NewRole{Name: "job", Trust: trust})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := as(t, scheduler).AttachPolicy(t.Context(), client.RoleNamed("job"), "arn:aws:iam::aws:policy/AmazonS3FullAccess"); err != nil {
		t.Fatal(err)
	}
	job := beginSession(t, scheduler, url.Values{"Action": {"AssumeRole"}, "RoleArn": {string(role.ARN)}, "RoleSessionName": {"run"}, "SourceIdentity": {"ann"}})
	check := func(bucket string, want ...any) {
		t.Helper()
		settle(t)
		for name, decider := range map[string]Sidecar{"inside": Inside{worldOf(t).authorizer}, "socket": overSocket(t)} {
			var log linkLog
			front := front(t, &server{}, func(c *Config) { c.Sidecar, c.AccessLog.RequestLog = decider, &log })
			send(t, request(t, job, "DELETE", front, "/"+bucket+"/a", sigv4.UnsignedPayload, nil))
			wait.Until(t, "the request is logged", func() bool { return strings.HasSuffix(log.String(), "\n") })
			var e v1.AccessEvent
			err := json.Unmarshal([]byte(log.String()), &e)
			if got := fmt.Sprint(e.Type, e.Owner, e.Principal != "", e.SourceIdentity); err != nil || got != fmt.Sprint(want...) || e.AccessKey != job.AccessKeyID || e.Key != "a" {
				t.Errorf("%s: %s, %v; want %v", name, log.String(), err, want)
			}
		}
	}
	check("scheduling", v1.EventDelete, own, true, "ann")
	check("visited", v1.EventDenied, other, true, "")
	if _, err := as(t, root).JSON(t.Context(), "DELETE", "/v1/sessions/"+string(job.AccessKeyID), nil, nil); err != nil {
		t.Fatal(err)
	}
	check("scheduling", v1.EventDenied, own, false, "")
	check("visited", v1.EventDenied, other, false, "")
}
