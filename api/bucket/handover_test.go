package bucket

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// site has gateways that are named by their behavior, and records the order of the store's queries.
type site struct {
	nodeapi.NoSidecars
	gateways []string
	hasRule  bool
	steps    []string
}

func (s *site) Fence(context.Context, iam.Index, time.Duration) nodeapi.Sidecars {
	s.steps = append(s.steps, "fence")
	return nodeapi.Sidecars{}
}

// Sidecars has a host without a gateway, and one for each gateway.
func (s *site) Sidecars(context.Context) nodeapi.Sidecars {
	all := nodeapi.Sidecars{Sidecars: []nodeapi.Sidecar{{Enrolment: "plain", Connected: true}}}
	for _, gateway := range s.gateways {
		switch gateway {
		case "cut-off":
			all.Silent = []string{"node"}
		case "forgotten":
		case "stopped", "retired":
			all.Sidecars = append(all.Sidecars, nodeapi.Sidecar{Enrolment: gateway})
		default:
			all.Sidecars = append(all.Sidecars, nodeapi.Sidecar{Connected: true, Status: iam.SidecarStatus{Gateways: make([]iam.GatewayStatus, 1)}})
		}
	}
	return all
}

func (s *site) AskGateways(_ context.Context, id, text string, _ time.Duration) []nodeapi.HostResults {
	s.steps = append(s.steps, "ask:"+id)
	var host nodeapi.HostResults
	for _, gateway := range s.gateways {
		var task v1.GatewayTask
		if json.Unmarshal([]byte(text), &task) != nil || id != "" && id != gateway || slices.Contains([]string{"stopped", "cut-off", "forgotten", "retired"}, gateway) {
			continue
		}
		s.hasRule = s.hasRule && (task.Rules.DeleteFor == "" || gateway != "good")
		switch b := &task.Rules.Buckets[0]; {
		case gateway == "old":
			task = v1.GatewayTask{Error: "upgrade it"}
		case gateway == "failing":
			b.Error = "the disk hangs"
		case gateway == "down", gateway == "dying" && len(s.steps) > 1:
			b.Error, b.IsUnavailable = "connection refused", true
		case s.hasRule:
			b.Found = []string{"a rule"}
		}
		body, _ := json.Marshal(task)
		host.Results = append(host.Results, nodeapi.GatewayResult{ID: gateway, Body: string(body)})
	}
	return []nodeapi.HostResults{host}
}

func TestRulesAreReadAgainOnceTheNewOwnerIsConfirmed(t *testing.T) {
	for name, row := range map[string]struct {
		gateways, flag string
		hasRule        bool // before the transfer; one is always set during it
		steps, want    string
		remains        bool
	}{
		"a rule fails the call":             {"failing good old", "", true, "ask:", "photos has a rule. Add --delete-rules", true},
		"a late rule is a warning":          {"good failing", "", false, "ask: fence ask:", "<nil> [These rules of the former owner stay", true},
		"a kept rule is a warning":          {"good", "keep_rules", true, "fence ask:", "<nil> [These rules of the former owner stay", true},
		"one gateway deletes":               {"old failing good", "delete_rules", false, "ask: fence ask: ask:good", "<nil> []", false},
		"a rule that remains is an error":   {"stubborn", "delete_rules", true, "ask: fence ask: ask:stubborn", "The new owner is in effect", true},
		"an unreadable rule is a warning":   {"old failing", "delete_rules", true, "ask: fence ask:", "photos (the disk hangs)", true},
		"a server that is down fails it":    {"failing down failing", "", true, "ask:", "cannot be read: photos (connection refused)", true},
		"also if rules are to be deleted":   {"down", "delete_rules", true, "ask:", "Nothing was changed", true},
		"but not if they are to stay":       {"down", "keep_rules", true, "fence ask:", "<nil> [No gateway could read", true},
		"nor if another gateway reads them": {"down good down", "delete_rules", false, "ask: fence ask: ask:good", "<nil> []", false},
		"a late outage is an error":         {"dying", "delete_rules", true, "ask: fence ask:", "The new owner is in effect", true},
		"a stopped gateway fails it":        {"stopped", "", true, "ask:", "cannot be read: photos (no gateway", true},
		"so does an old one":                {"old", "", true, "ask:", "cannot be read: photos (no gateway", true},
		"and one behind a silent node":      {"cut-off", "", true, "ask:", "cannot be read: photos (no gateway", true},
		"and one that left long ago":        {"forgotten", "", true, "ask:", "cannot be read: photos (no gateway", true},
		"but not beside one that responds":  {"stopped good", "delete_rules", false, "ask: fence ask: ask:good", "<nil> []", false},
		"nor a retired one":                 {"retired", "", true, "ask: fence ask:", "<nil> [No gateway could read", true},
		"a site without gateways is warned": {"", "", true, "ask: fence ask:", "<nil> [No gateway could read", true},
	} {
		s, c := &site{gateways: strings.Fields(row.gateways), hasRule: row.hasRule}, new(call.Call)
		c.Node, c.View, c.HTTP = new(call.Node), state.Empty(), httptest.NewRequest("PUT", "/", nil)
		c.View = c.View.Apply(1, []iam.Change{
			{Enrolment: &iam.Enrolment{ID: "plain", Kind: iam.MemberSidecar, Used: 1}},
			{Enrolment: &iam.Enrolment{ID: "unused", Kind: iam.MemberSidecar}},
			{Enrolment: &iam.Enrolment{ID: "node", Kind: iam.MemberNode, Used: 1}},
		})
		if row.gateways == "forgotten" || row.gateways == "stopped" {
			c.View = c.View.Apply(2, []iam.Change{{Enrolment: &iam.Enrolment{ID: row.gateways, Kind: iam.MemberSidecar, Used: 1}}})
		}
		c.Node.Gateways, c.Node.Sidecars = s, s
		c.Form = map[string]string{row.flag: "true"}
		err := CheckHandover(c, []string{"photos"})
		if err == nil {
			s.hasRule = true
			err = FinishHandover(c, []string{"photos"}, "111111111111")
		}
		if got := fmt.Sprint(err, c.Warnings); !strings.Contains(got, row.want) || strings.Join(s.steps, " ") != row.steps || s.hasRule != row.remains {
			t.Errorf("%s: %s after %q; the rule remains: %v", name, got, s.steps, s.hasRule)
		}
	}
}
