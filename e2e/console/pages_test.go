package console

import (
	"slices"
	"strings"
	"testing"
)

// menu lists the addresses of the pages that the menu has.
func (b *browser) menu() (pages []string) {
	b.Helper()
	for _, page := range b.run(`return [...document.querySelectorAll("#menu nav a")].map((a) => a.hash)`).([]any) {
		pages = append(pages, page.(string))
	}
	return pages
}

// audit tells what is wrong with a page, or with the dialog that is open on it, for people who see little, use the
// keyboard alone or hold a phone. Contrast follows WCAG 2.2, 1.4.3.
const audit = `
const parse = (color) => { const [r, g, b, a = 1] = color.match(/[\d.]+/g).map(Number); return [r, g, b, a]; };
const over = ([r, g, b, a], under) => [r, g, b].map((part, i) => part * a + under[i] * (1 - a));
const behind = (part) => {
	if (!part) return [255, 255, 255];
	const color = parse(getComputedStyle(part).backgroundColor);
	return color[3] === 1 || part === top() ? over(color, [255, 255, 255]) : over(color, behind(part.parentElement));
};
const luminance = (color) => color.map((part) => part / 255).map((part) => (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4))
	.reduce((sum, part, i) => sum + part * [0.2126, 0.7152, 0.0722][i], 0);
const contrast = (part) => {
	const under = behind(part), [a, b] = [luminance(over(parse(getComputedStyle(part).color), under)), luminance(under)];
	return (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05);
};
const found = [], say = (what, part) => found.push(what + ": " + part.outerHTML.slice(0, 120));
for (const part of top().querySelectorAll("*")) {
	const style = getComputedStyle(part), seen = part.checkVisibility({ visibilityProperty: true }) && !part.closest(".skip");
	const text = [...part.childNodes].some((node) => node.nodeType === 3 && node.data.trim());
	const large = parseFloat(style.fontSize) >= 24 || parseFloat(style.fontSize) >= 18.66 && style.fontWeight >= 700;
	if (seen && text && !part.disabled && contrast(part) < (large ? 3 : 4.5)) say("contrast " + contrast(part).toFixed(1), part);
	if (seen && part.getBoundingClientRect().right > innerWidth + 1 && !part.closest("pre, .editor, thead, .tabs > *")) say("out of sight", part);
	if (seen && part.matches("form :is([type=text], textarea)") && part.autocapitalize !== "none") say("a phone would begin with a capital letter", part);
	if (seen && part.matches("a, button, input, select, textarea, summary")) {
		if (part.tabIndex < 0) say("out of the keyboard's reach", part);
		part.focus({ preventScroll: true });
		if (document.activeElement === part && getComputedStyle(part).outlineStyle === "none") say("no sign of the focus", part);
	}
}
if (top() === document.body) document.querySelectorAll("main .problem").forEach((part) => part.innerText && say("an error", part));
for (const bar of top().querySelectorAll(".tabs")) { // which scrolls sideways
	if (new Set([...bar.children].map((tab) => tab.offsetTop)).size > 1) say("tabs wrap", bar);
	if (bar.scrollWidth > bar.clientWidth && getComputedStyle(bar).overflowX !== "auto") say("tabs out of reach", bar);
}
if (document.documentElement.scrollWidth > innerWidth) found.push("the page is " + document.documentElement.scrollWidth + " wide");
if (top().querySelectorAll("h1").length !== (top() === document.body ? 1 : 0)) found.push("not one heading of the first level");
const ids = [...document.querySelectorAll("[id]")].map((part) => part.id);
if (new Set(ids).size < ids.length) found.push("one id twice: " + ids.filter((id, i) => ids.indexOf(id) < i));
return found.join("\n");
`

// controls are the roles of the accessibility tree that need a name.
var controls = []string{"button", "link", "textbox", "searchbox", "combobox", "checkbox", "spinbutton", "listbox", "navigation", "dialog", "Date"}

// nameless returns the controls that a screen reader has no name for.
func (b *browser) nameless() (found []string) {
	b.Helper()
	for _, node := range b.ask("Accessibility.getFullAXTree", nil)["nodes"].([]any) {
		node := node.(map[string]any)
		role, _ := node["role"].(map[string]any)
		name, _ := node["name"].(map[string]any)
		if text, _ := name["value"].(string); node["ignored"] != true && slices.Contains(controls, role["value"].(string)) && strings.TrimSpace(text) == "" {
			found = append(found, role["value"].(string))
		}
	}
	return found
}

// inspect holds a page, or a dialog on it, to the audit in every look.
func (b *browser) inspect(name string) {
	b.Helper()
	if found := b.nameless(); len(found) > 0 {
		b.Errorf("%s has controls without a name: %v", name, found)
	}
	for _, l := range []look{phone, light} {
		b.as(l)
		if found := b.run(audit); found != "" {
			b.Errorf("%s, %s, %d wide:\n%s", name, l.scheme, l.width, found)
		}
	}
}

// TestEveryPageServesEverybody goes from the menu to every page, to the parts of each, to the first thing in each list,
// and through every dialog, so that what is new is held to the same.
func TestEveryPageServesEverybody(t *testing.T) {
	s := start(t)
	s.doorward(t, "policy", "create", "inbox", "--document", s.file(t, inbox))
	s.doorward(t, "group", "create", "staff")
	s.doorward(t, "user", "create", "alice", "--policy", "inbox")
	s.doorward(t, "group", "add", "staff", "alice")
	s.doorward(t, "access-key", "create", "alice")
	s.doorward(t, "role", "create", "deploy", "--trust", s.file(t, `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"sts:AssumeRole"}}`))
	b := open(t, s.Endpoint)
	b.ask("Accessibility.enable", nil)
	b.see("Sign in")
	b.inspect("sign in")
	b.navigate(s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	pages, opened := b.menu(), map[string]bool{}
	for i := 0; i < len(pages); i++ {
		next := b.run(`await visit(%s); return [...document.querySelectorAll(".tabs a"), document.querySelector("td a")].filter(Boolean).map((a) => a.hash)`, pages[i])
		for _, page := range next.([]any) {
			if !slices.Contains(pages, page.(string)) {
				pages = append(pages, page.(string))
			}
		}
		b.inspect(pages[i])
		for _, text := range b.run(`return [...document.querySelectorAll("main button")].filter((b) => b.checkVisibility() || b.closest("details.menu")).map((b) => b.innerText || b.textContent)`).([]any) {
			if name := strings.Split(pages[i], "/")[1] + ": " + text.(string); !opened[name] {
				opened[name] = true
				if b.run(`await visit(%s); await press(%s); await patiently("end of it", () => document.querySelector("dialog, main:not(:has(button[aria-busy]))")); return !!document.querySelector("dialog")`, pages[i], text).(bool) {
					b.inspect(name)
					if at := b.escape(); at != text && at != "More" {
						t.Errorf("%s: after Escape, the keyboard goes on at %v", name, at)
					}
				}
			}
		}
	}
	if opened["cluster: Add a node or gateway"] {
		t.Error("a node that nobody can join offers to add members")
	}
	if len(pages) < 25 || len(opened) < 30 {
		t.Errorf("only %d pages and %d buttons: %v", len(pages), len(opened), pages)
	}
}
