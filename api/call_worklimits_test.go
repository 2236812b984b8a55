package api

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
)

func TestAPolicyCheckHasTheLimitsOfTheIAMCalls(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	document := func(resources int) string {
		return `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:*","Resource":["*"` + strings.Repeat(`,"arn:aws:s3:::bucket/*"`, resources) + `]}}`
	}
	check := func(draft, replaces int) map[string]any {
		return w.mustJSON(w.root, "POST", "/v1/policies/check", fmt.Sprintf(`{"kind":"service-control","document":%q,"replaces":%q}`, document(draft), document(replaces)))
	}
	for _, row := range []struct {
		draft, replaces        int
		isRejected, isCompared bool
	}{{1, 1, false, true}, {1000, 1, false, false}, {1, 1000, false, false}, {6000, 1, true, false}, {1, 6000, true, false}} {
		if got := check(row.draft, row.replaces); (got["problem"] != nil) != row.isRejected || (got["change"] != nil) != row.isCompared {
			t.Errorf("%+v: %.200v", row, got)
		}
	}
}

func TestAnOversizedSCIMPatchIsRejectedBeforeItIsApplied(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	group := "/Groups/" + p.must("POST", "/Groups", `{"displayName":"staff"}`, 201)["id"].(string)
	operation := `{"op":"add","path":"emails","value":[{"value":"a"}]}`
	for _, path := range []string{"/Users/" + p.push("eva", "1"), group} {
		got := p.must("PATCH", path, `{"Operations":[`+operation+strings.Repeat(","+operation, 1400)+`]}`, 400)
		if !strings.Contains(got["detail"].(string), "at most 4,000 values") {
			t.Errorf("%s: %v", path, got)
		}
	}
}

func TestConcurrentSCIMAdditionsAreProposedOnce(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	group := "/Groups/" + p.must("POST", "/Groups", `{"displayName":"staff"}`, 201)["id"].(string)
	members := p.pushMany(40)
	before := p.store.View().Index()
	var all sync.WaitGroup
	for _, member := range members {
		all.Go(func() {
			p.must("PATCH", group, `{"Operations":[{"op":"add","path":"members","value":[`+member+`]}]}`, 204)
		})
	}
	all.Wait()
	if got, entries := p.must("GET", group, "", 200)["members"].([]any), p.store.View().Index()-before; len(got) != 40 || entries != 40 {
		t.Errorf("%d members after %d log entries", len(got), entries)
	}
}

func TestAnSDKGetsNoWarningsButTheRejectionOfADeadDeny(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", allow("*", "*"))
	assume := func(effect string) answer {
		document := `{"Version":"2012-10-17","Statement":{"Effect":"` + effect + `","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos"}}`
		return w.call(alice, "AssumeRole", "RoleArn", home+"role/none", "RoleSessionName", "test", "Policy", document)
	}
	if a := assume("Allow"); a.header.Get("X-Doorward-Warnings") == "" {
		t.Fatalf("no warning without an SDK: %s", a.body)
	}
	w.sent = http.Header{"Amz-Sdk-Invocation-Id": {"1"}}
	if a := assume("Allow"); a.status != 200 || a.header.Get("X-Doorward-Warnings") != "" {
		t.Errorf("an SDK gets %d, %v", a.status, a.header)
	}
	w.want(assume("Deny"), 400, "MalformedPolicyDocument")
}
