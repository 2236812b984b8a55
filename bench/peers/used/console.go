package used

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/bench/peers/browser"
)

// signIn signs in, and defines settle, which waits until a page has loaded.
const signIn = `
let pending = 0;
const send = window.fetch, pause = () => new Promise((resolve) => setTimeout(resolve, 10));
window.fetch = (...request) => { pending++; return send(...request).finally(() => pending--); };
window.settle = async (ready = () => true) => {
	for (let quiet = 0, end = performance.now() + 120000; quiet < 3; await pause()) {
		quiet = ready() && !pending && !document.querySelector("main [aria-busy]") ? quiet + 1 : 0;
		if (performance.now() > end) throw new Error("still loading: " + document.body.innerText.slice(0, 500));
	}
};
const secret = () => document.querySelector("main input[type=password]");
await settle(secret);
secret().form.querySelector("input[autocomplete=username]").value = %q;
secret().value = %q;
secret().form.requestSubmit();
await settle(() => !secret());
return [];`

// openPage opens an address, fails if the page shows an error, and returns the addresses of its tabs and of its list's filters.
const openPage = `
history.replaceState(null, "", "#/" + %q);
dispatchEvent(new HashChangeEvent("hashchange"));
await settle();
const problem = [...document.querySelectorAll("main .problem")].find((part) => part.innerText);
if (problem || document.title.startsWith("Not found")) throw new Error(problem?.innerText || "no such page");
const all = (selector) => [...document.querySelectorAll(selector)];
return {
	tabs: all("main nav.tabs a:not([aria-current])").map((tab) => tab.hash.slice(2)),
	filters: all("main select[aria-label=Show] option:not(:first-child)").map((option) => "?show=" + option.value),
};`

// variants are the other views of a page.
type variants struct{ Tabs, Filters []string }

// A page that costs more than cheapPage is opened openings times. The median counts, because a garbage collection of the whole heap
// can fall into one opening.
const (
	openings  = 3
	cheapPage = 30 * time.Millisecond
)

// openPages measures the pages of all visitors.
func (r *run) openPages() (err error) {
	b, err := browser.Open(r.ctx, filepath.Join(r.dir, "browser"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	for _, who := range []visitor{operator, tenant, member} {
		err = errors.Join(err, b.InTab(r.meter.URL+"/console/", func(tab browser.Tab) error { return r.visit(tab, who) }))
	}
	for _, address := range conditionalTabs {
		if !slices.ContainsFunc(r.Pages, func(c Cost) bool { return c.Name == pageName(address, operator) }) {
			err = errors.Join(err, fmt.Errorf("the tab #/%s was not opened", address))
		}
	}
	return err
}

func pageName(address string, who visitor) string { return fmt.Sprintf("`#/%s`, %s", address, who) }

func (r *run) visit(tab browser.Tab, who visitor) (failed error) {
	cost, err := r.measure("sign-in", func() error {
		return tab.Run(fmt.Sprintf(signIn, r.keys[who].AccessKeyID, r.keys[who].SecretAccessKey), new([]string))
	})
	if err != nil {
		return fmt.Errorf("sign-in of the %s: %w", who, err)
	}
	if who == operator {
		r.FirstHome = cost
	}
	open := func(address string) variants {
		found, err := r.measurePage(tab, who, address)
		failed = errors.Join(failed, err)
		return found
	}
	for _, address := range pages[who] {
		found := open(address)
		if section, _, ofRecord := strings.Cut(address, "/"); ofRecord {
			for _, other := range found.Tabs {
				if strings.HasPrefix(other, section+"/") {
					open(other)
				}
			}
		} else if !strings.Contains(address, "?") {
			for _, filter := range found.Filters {
				open(address + filter)
			}
		}
	}
	return failed
}

func (r *run) measurePage(tab browser.Tab, who visitor, address string) (found variants, err error) {
	name, script := pageName(address, who), fmt.Sprintf(openPage, strings.Replace(address, "PROVIDER", url.PathEscape(string(r.provider)), 1))
	var costs []Cost
	var bytes int64
	for len(costs) == 0 || len(costs) < openings && costs[0].Processor > cheapPage {
		cost, err := r.measure(name, func() error { return tab.Run(script, &found) })
		if err != nil {
			return found, fmt.Errorf("%s: %w", name, err)
		}
		costs, bytes = append(costs, cost), max(bytes, cost.Bytes)
	}
	slices.SortFunc(costs, func(a, b Cost) int { return cmp.Compare(a.Processor, b.Processor) })
	median := costs[len(costs)/2]
	median.Bytes = bytes
	r.Pages = append(r.Pages, median)
	return found, nil
}
