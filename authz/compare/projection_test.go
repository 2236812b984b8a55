package compare

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz/policy"
)

// compareAllCallers is [Compare] without the callers that it skips.
func compareAllCallers(old, new *policy.Document) (wider, narrower outcome) {
	c, _ := prepare(old, new)
	for _, set := range c.settings {
		p := projection{setting: set}
		for side, d := range c.pair {
			for _, text := range bareStatements(d) {
				p.speaks[side] = append(p.speaks[side], (&principalMatcher{parse: newParser()}).speaks(set, text))
			}
		}
		c.projected = append(c.projected, p)
	}
	_, wider = c.direction(1, anAllow, noDeny)
	_, narrower = c.direction(0, anAllow, noDeny)
	return wider, narrower
}

func TestSkippingUnchangedCallersKeepsTheVerdict(t *testing.T) {
	cases(t, 2000)
	statement := rapid.Custom(func(t *rapid.T) string {
		principal := rapid.SampledFrom([]string{`'*'`, alice, anAccount, role, oneTime, `{'AWS':'arn:aws:iam::444455556666:user/bob'}`}).Draw(t, "principal")
		return rapid.SampledFrom([]string{
			to(principal, ""), to(principal, `,'Condition':{'Bool':{'aws:SecureTransport':'true'}}`), strings.ReplaceAll(to(principal, ""), "b/*", "b/a*"),
			denyTo(`'Principal':` + principal), denyTo(`'NotPrincipal':` + principal),
		}).Draw(t, "statement")
	})
	rapid.Check(t, func(t *rapid.T) {
		common := rapid.SliceOfN(statement, 1, 3).Draw(t, "common")
		draw := func(name string) *policy.Document {
			return document(t, policy.Resource, strings.Join(append(rapid.SliceOfN(statement, 0, 2).Draw(t, name), common...), ","))
		}
		old, new := draw("old"), draw("new")
		wider, narrower := compareAllCallers(old, new)
		if r := Compare(old, new); (r.Wider != nil) != (wider == found) || (r.Narrower != nil) != (narrower == found) {
			t.Errorf("the verdict is %v, but with all callers wider is %v and narrower %v", r.Verdict, wider, narrower)
		}
	})
}

func TestAReportSurvivesJSON(t *testing.T) {
	sent := Compare(document(t, policy.Resource, to(alice, "")), document(t, policy.Resource, to(`'*'`, ""))).Report()
	text, err := json.Marshal(sent)
	var received Report
	if err := errors.Join(err, json.Unmarshal(text, &received)); err != nil || received.Verdict != Wider || received.Wider == nil {
		t.Errorf("%s becomes %+v, %v", text, received, err)
	}
}
