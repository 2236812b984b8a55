package console

import (
	"strings"
	"testing"
)

func TestTheLogHasEachChangeOnce(t *testing.T) {
	t.Parallel()
	// A record is REQUEST@SECOND, and | ends a page. An entry has the request of its call, a slash, and that of its change.
	for name, row := range map[string]struct{ calls, changes, want string }{
		"a call and its change are one entry":      {"b@2 a@1", "b@2 a@1", "b/b a/a"},
		"a call can have no change":                {"c@3 b@2 a@1", "c@3 a@1", "c/c b/ a/a"},
		"an automatic change has no call":          {"c@3 a@1", "c@3 @2 @2 a@1", "c/c /auto /auto a/a"},
		"the steps of an import are one entry":     {"a@1 a@1", "a@1 a@1 | a@1", "a/a"},
		"pages end at different entries":           {"c@3 | | b@2 a@1", "c@3 b@2 | a@1", "c/c b/b a/a"},
		"the order of commits is not that of time": {"a@1 x@3 b@2", "a@1 b@2", "a/a b/b x/"},
		"a change is on a later page":              {"c@1.3 b@1.2 a@1.1", "c@1 | b@1 | a@1", "c/c b/b a/a"},
		"a call is on a later page":                {"c@1 | b@1 | a@1", "c@1 b@1 a@1", "c/c b/b a/a"},
		"older calls outlast the history":          {"b@2 a@1", "b@2", "b/b a/"},
		"a caller can read only the history":       {"", "b@2 a@1", "/b /a"},
	} {
		t.Run(name, func(t *testing.T) {
			out := inNode(t, "merge.js", `
				const record = ([request, second]) => ({ request, outcome: "ok", time: new Date(second * 1000).toISOString() });
				const pages = (text) => text.split("|").map((page) => (page.match(/\S+/g) || []).map((one) => record(one.split("@")))).values();
				for await (const { call, change } of mergeLogs(pages("`+row.calls+`"), pages("`+row.changes+`"))) {
					console.log((call?.request || "") + "/" + (change ? change.request || "auto" : ""));
				}`)
			if got := strings.Join(strings.Fields(string(out)), " "); got != row.want {
				t.Errorf("%s, want %s", got, row.want)
			}
		})
	}
}

func TestTheLogReadsNoPageThatItDoesNotNeed(t *testing.T) {
	t.Parallel()
	inNode(t, "merge.js", `
		const record = (request, second) => ({ request, outcome: "ok", time: new Date(second * 1000).toISOString() });
		function* changes() {
			yield [record("b", 50)];
			throw new Error("the second page was read");
		}
		await mergeLogs([[record("c", 60)]].values(), changes()).next();`)
}
