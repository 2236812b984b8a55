package console

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// hanging replaces fetch by one that records each read, and lets the read in window.hung run into its timeout.
const hanging = `
const real = window.fetch, later = window.setTimeout;
let lastTimeout;
window.setTimeout = (run, ms) => {
	if (String(run).includes(".abort(")) lastTimeout = run;
	return later(run, ms);
};
window.reads = new Set();
window.fetch = (url, options = {}) => {
	const read = String(url).replace(/(Marker|since|from|to)=[^&]*/g, "") + (options.body || "");
	reads.add(read);
	if (read !== window.hung) return real(url, options);
	window.intercepted = true;
	setTimeout(lastTimeout);
	return new Promise((resolve, reject) => options.signal.addEventListener("abort", () => reject(options.signal.reason)));
};`

// TestAPageSaysWhatItCouldNotRead lets each read of each page hang in turn. The page must then show an error, or lack nothing. A
// section that is reloaded must recover.
func TestAPageSaysWhatItCouldNotRead(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "activity", "enable")
	s.tenant(t, "physics")
	s.send(t, "PUT", "photos", "", "")
	s.send(t, "PUT", "photos/cat.txt", "", "x")
	s.doorward(t, "group", "create", "staff")
	s.doorward(t, "user", "create", "alice", "--policy", "readonly")
	s.doorward(t, "group", "add", "staff", "alice")
	s.doorward(t, "access-key", "create", "alice")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.run(hanging)
	pages := strings.Fields(`buckets buckets/photos users users/alice users/alice/keys groups groups/staff keys roles providers
		refused requests review unused policies s3-requests changes accounts usage cluster settings account`)
	for _, page := range append(pages, "") {
		faults := b.run(`const page = "#/" + %s, main = document.querySelector("main"), faults = [];
			const reopen = async () => { await visit("#/none"); await visit(page); await settled(); };
			const headings = () => [...main.querySelectorAll("h2, h3, th, .note")].map((part) => part.innerText.replace(/\d+/g, "")).join("|");
			const settled = () => patiently("end of the reads", () => loaded() && !/Loading…|Searching…/.test(main.innerText));
			const complains = (part) => [...part.querySelectorAll(".problem")].some((one) => one.textContent) || /not respond/.test(part.textContent);
			window.hung = undefined;
			reads.clear();
			await reopen();
			const whole = headings();
			let hasHung = false;
			for (const read of [...reads]) {
				if (read === "/v1/accounts?MaxItems=1000") continue; // accounts are then shown by their IDs
				window.hung = read;
				window.intercepted = false;
				await reopen();
				hasHung ||= window.intercepted;
				if (!complains(main) && headings() !== whole) faults.push(read + " fails silently: " + main.innerText);
				window.hung = undefined;
				const sections = [...main.querySelectorAll("section")].filter((section) => section.again);
				await Promise.all(sections.map((section) => section.again()));
				await settled();
				if (sections.some(complains)) faults.push("the failure of " + read + " is cached");
			}
			if (!hasHung) faults.push("no read was intercepted");
			return faults`, page)
		for _, fault := range faults.([]any) {
			t.Errorf("#/%s: %s", page, fault)
		}
	}
}
