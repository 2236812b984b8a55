package used

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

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

// openPage opens an address, fails if the page shows an error, and returns the addresses of its tabs.
const openPage = `
history.replaceState(null, "", "#/" + %q);
dispatchEvent(new HashChangeEvent("hashchange"));
await settle();
const problem = [...document.querySelectorAll("main .problem")].find((part) => part.innerText);
if (problem || document.title.startsWith("Not found")) throw new Error(problem?.innerText || "no such page");
return [...document.querySelectorAll("main nav.tabs a:not([aria-current])")].map((tab) => tab.hash.slice(2));`

// openings is how often each page is opened. The median counts, because a garbage collection of the whole heap can fall into one.
const openings = 3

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
	return err
}

func (r *run) visit(tab browser.Tab, who visitor) (failed error) {
	if err := tab.Run(fmt.Sprintf(signIn, r.keys[who].AccessKeyID, r.keys[who].SecretAccessKey), new([]string)); err != nil {
		return fmt.Errorf("sign-in of the %s: %w", who, err)
	}
	for _, address := range pages[who] {
		tabs, err := r.measurePage(tab, who, address)
		failed = errors.Join(failed, err)
		if section, _, ofRecord := strings.Cut(address, "/"); ofRecord {
			for _, other := range slices.DeleteFunc(tabs, func(other string) bool { return !strings.HasPrefix(other, section+"/") }) {
				_, err := r.measurePage(tab, who, other)
				failed = errors.Join(failed, err)
			}
		}
	}
	return failed
}

func (r *run) measurePage(tab browser.Tab, who visitor, address string) (tabs []string, err error) {
	name, costs, bytes := fmt.Sprintf("`#/%s`, %s", address, who), make([]Cost, openings), int64(0)
	for i := range costs {
		if costs[i], err = r.measure(name, func() error { return tab.Run(fmt.Sprintf(openPage, address), &tabs) }); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		bytes = max(bytes, costs[i].Bytes)
	}
	slices.SortFunc(costs, func(a, b Cost) int { return cmp.Compare(a.Processor, b.Processor) })
	costs[openings/2].Bytes = bytes
	r.Pages = append(r.Pages, costs[openings/2])
	return tabs, nil
}
