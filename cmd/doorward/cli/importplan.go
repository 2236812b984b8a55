package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/migrate"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
)

// unsupported is the action of what cannot be taken over.
const unsupported = "unsupported"

// defaultSite is the name of a site that was not named.
const defaultSite = "default"

// importPlan is the JSON form of a plan.
type importPlan struct {
	portable.Plan
	Unsupported int `json:"unsupported"`
	Create      int `json:"create"`
	Update      int `json:"update"`
	Delete      int `json:"delete,omitempty"`
	Same        int `json:"same"`
}

func (f importFlags) importOf(d portable.Document) portable.Import {
	return portable.Import{Adopt: f.adopt, AllowAdministrators: f.administrators, RaiseLimits: f.raise, Document: d}
}

// checkAdopt refuses what names no identity: nothing would be adopted, and nobody told.
func checkAdopt(patterns []string) error {
	for _, pattern := range patterns {
		kind, name, _ := strings.Cut(pattern, "/")
		known := slices.Contains([]string{"policy", "group", "role", "user", "service account"}, kind)
		if !strings.Contains(pattern, "*") && (!known || name == "") {
			return withHint(fmt.Errorf("--adopt %q is not KIND/NAME", pattern), "For example --adopt user/alice, or --adopt 'policy/*'.")
		}
	}
	return nil
}

func (a *app) importResult(ctx context.Context, c *client.Client, result *migrate.Result, flags importFlags) error {
	if err := checkAdopt(flags.adopt); err != nil {
		return err
	}
	plan, d, err := a.planImport(ctx, c, result, flags)
	if err != nil {
		return err
	}
	if a.output != outputJSON || flags.dryRun {
		if err := a.showPlan(plan, flags); err != nil {
			return err
		}
	}
	todo := plan.Create + plan.Update
	switch {
	case plan.Unsupported > 0 && !flags.skip:
		if flags.dryRun {
			a.say("%d items cannot be imported. Add --skip-unsupported to import the rest.", plan.Unsupported)
			return nil
		}
		if a.output == outputJSON {
			a.showPlan(plan, flags)
		}
		return withHint(fmt.Errorf("%d items cannot be imported; nothing was changed", plan.Unsupported),
			"Fix them in the source system, or import the rest with --skip-unsupported.")
	case flags.dryRun:
		a.say("Dry run: nothing was changed.")
		return nil
	case todo == 0:
		a.say("There is nothing to do.")
		return a.imported(plan)
	}
	if err := checkSuspensions(plan.Items, flags.suspensions); err != nil {
		return err
	}
	if !flags.yes {
		if err := a.confirmImport(ctx, todo); err != nil {
			return err
		}
	}
	if err := a.apply(ctx, c, flags.importOf(d), &plan); err != nil {
		return err
	}
	return a.imported(plan)
}

// imported prints the plan as what was done, in JSON.
func (a *app) imported(plan importPlan) error {
	if a.output == outputJSON {
		return a.json(plan)
	}
	return nil
}

// A step of a plan is one request, far below the largest that a store reads.
const (
	planItems = 2000
	planBytes = 2 << 20
)

// planImport asks the store for the plan, in steps that are told what they need of earlier
// ones. It returns the document without what the store refuses; what depends on that is
// refused as well.
func (a *app) planImport(ctx context.Context, c *client.Client, result *migrate.Result, flags importFlags) (importPlan, portable.Document, error) {
	d, findings := result.Document, result.Findings
	gone := map[[2]string]bool{}
	for _, clash := range d.Clashes() {
		gone[[2]string{clash.Kind, clash.Name}] = true
		findings = append(findings, migrate.Finding{Kind: clash.Kind, Name: clash.Name, Unsupported: true,
			Text: fmt.Sprintf("the source also contains the %s, and both would have the same name in Doorward", clash.With)})
	}
	d = d.Without(gone)
	var plan portable.Plan
	bar := a.progress("planning", int64(d.Len()), count)
	defer bar.end()
	index := d.Index()
	for _, step := range d.Steps(planItems, planBytes) {
		in := flags.importOf(step)
		in.DryRun, in.Given = true, index.Given(&step)
		part, _, err := client.Do(ctx, c, v1.Import, in)
		if err != nil {
			return importPlan{}, d, err
		}
		plan.Index = part.Index
		plan.Items = append(plan.Items, part.Items...)
		plan.Limits = highest(plan.Limits, part.Limits)
		bar.add(step.Len())
	}
	if err := sameSite(d, plan, flags); err != nil {
		return importPlan{}, d, err
	}
	clear(gone)
	for _, item := range plan.Items {
		if item.Action == portable.Refuse {
			gone[[2]string{item.Kind, item.Name}] = true
		}
	}
	plan.Items, findings = replaceRejected(plan.Items, findings, result.IfRejected)
	return finished(plan, findings), d.Without(gone), nil
}

// replaceRejected replaces each rejected policy that has an entry in ifRejected, and the notes on it, with that finding.
func replaceRejected(items []portable.Item, findings []migrate.Finding, ifRejected map[string]migrate.Finding) ([]portable.Item, []migrate.Finding) {
	var kept []portable.Item
	for _, item := range items {
		f := ifRejected[item.Name]
		if item.Kind != f.Kind || item.Action != portable.Refuse {
			kept = append(kept, item)
			continue
		}
		findings = slices.DeleteFunc(findings, func(note migrate.Finding) bool { return note.Kind == f.Kind && note.Name == f.Name })
		f.Text += item.Reason
		findings = append(findings, f)
	}
	return kept, findings
}

// highest joins limits that several steps go beyond.
func highest(all, more []portable.Limit) []portable.Limit {
	for _, l := range more {
		at := slices.IndexFunc(all, func(o portable.Limit) bool { return o.Setting == l.Setting })
		if at < 0 {
			all = append(all, l)
		} else {
			all[at].Needed = max(all[at].Needed, l.Needed)
		}
	}
	return all
}

// sameSite refuses an archive of a site that was not named if it looks like another one
// than before: most of the users that both have sign with other secrets, or there are none.
func sameSite(d portable.Document, plan portable.Plan, flags importFlags) error {
	if flags.site != "" || !d.Foreign() || !strings.HasSuffix(d.Source, ":"+defaultSite) {
		return nil
	}
	signs := map[string]bool{}
	for _, u := range d.Users {
		if u.Secret != "" || len(u.Keys) > 0 {
			signs[u.Name] = true
		}
	}
	joined, users, known := 0, 0, 0
	for _, i := range plan.Items {
		if i.Action != portable.Same && i.Action != portable.Update {
			continue
		}
		joined++
		if i.Kind == "user" && signs[i.Name] {
			users++
		}
		if i.Known {
			known++
		}
	}
	if joined == 0 || len(signs) == 0 || known > 0 && known*2 >= users {
		return nil
	}
	return withHint(errors.New("identities with these names were already imported from a site, but few or none of that site's users are in this file with the same secret: the file seems to come from another site"),
		"Name the site with --site NAME to import the two sites separately. If it is the same site, use --site "+defaultSite+".")
}

// finished joins what the store and the reader have to say.
func finished(plan portable.Plan, findings []migrate.Finding) importPlan {
	at := map[[2]string]int{}
	for i := range plan.Items {
		item := &plan.Items[i]
		if item.Action == portable.Refuse {
			item.Action = unsupported
		}
		at[[2]string{item.Kind, item.Name}] = i
	}
	p := importPlan{Plan: plan}
	for _, f := range findings {
		i, listed := at[[2]string{f.Kind, f.Name}]
		switch {
		case f.Unsupported:
			p.Items = append(p.Items, portable.Item{Kind: f.Kind, Name: f.Name, Action: unsupported, Reason: f.Text})
		case listed:
			p.Items[i].Detail = append(p.Items[i].Detail, f.Text)
		default:
			p.Items = append(p.Items, portable.Item{Kind: f.Kind, Name: f.Name, Action: portable.Same, Detail: []string{f.Text}})
		}
	}
	p.Create, p.Update, p.Same, p.Unsupported = p.Count(portable.Create), p.Count(portable.Update), plan.Count(portable.Same), p.Count(unsupported) // notes are no identities
	return p
}

func (a *app) listPlan(plan importPlan) error {
	t := &table{header: []string{"ACTION", "KIND", "NAME", "DETAIL"}}
	for _, i := range plan.Items {
		t.add(i.Action, i.Kind, i.Name, strings.Join(append(slices.Clone(i.Detail), nonEmpty(i.Reason)...), "; "))
	}
	return a.list(plan, t)
}

func (a *app) showPlan(plan importPlan, flags importFlags) error {
	if err := a.listPlan(plan); err != nil {
		return err
	}
	a.say("%d to create, %d to update, %d unchanged, %d unsupported", plan.Create, plan.Update, plan.Same, plan.Unsupported)
	for _, l := range plan.Limits {
		if flags.raise {
			a.say("The setting %s will be raised from %d to %d.", l.Setting, l.Is, l.Needed)
		} else {
			a.say("The setting %s is %d and must be %d. Add --raise-limits to raise it in the same step.", l.Setting, l.Is, l.Needed)
		}
	}
	return nil
}

// sayGenerated tells the access key ids of users who do not sign with their names, and corrects
// them in the plan, which could only have examples.
func (a *app) sayGenerated(done, plan []portable.Item) {
	for _, item := range done {
		if item.AccessKey == "" || item.Action == portable.Same {
			continue
		}
		a.say("user %s signs with the access key id %s", item.Name, item.AccessKey)
		at := slices.IndexFunc(plan, func(o portable.Item) bool { return o.Kind == item.Kind && o.Name == item.Name })
		if at >= 0 {
			plan[at].AccessKey = item.AccessKey
		}
	}
}

func (a *app) confirmImport(ctx context.Context, todo int) error {
	if !a.isTerminal() {
		return withHint(errors.New("the import was not confirmed; nothing was changed"), "Add --yes to confirm, or --dry-run to show only the plan.")
	}
	return a.promptYesNo(ctx, fmt.Sprintf("Import %d items? [y/N] ", todo), "nothing was imported")
}

// A step of an import is one entry of the log. These bounds keep it well below the
// size of one.
const (
	stepItems = 500
	stepBytes = 150 << 10
)

// apply imports in as few steps as fit, in an order in which none needs a later one.
func (a *app) apply(ctx context.Context, c *client.Client, in portable.Import, plan *importPlan) error {
	d, done := in.Document, 0
	steps := d.Steps(stepItems, stepBytes)
	bar := a.progress("importing", int64(d.Len()), count)
	var requests []string
	defer func() { bar.end(); a.printUndoHint(requests) }()
	for n, step := range steps {
		in.Document = step
		part, meta, err := client.Do(ctx, c, v1.Import, in)
		if err != nil {
			bar.end()
			if done > 0 {
				a.say("%d of %d items were imported before the error and remain in the store. Run the same command again to complete the import.", done, d.Len())
			}
			return err
		}
		done += step.Len()
		bar.add(step.Len())
		if part.Applied {
			requests = append(requests, meta.RequestID)
			plan.Applied, plan.Index = true, cmp.Or(part.Index, plan.Index)
			bar.end()
			a.warnBehind(meta.Fence)
			a.sayGenerated(part.Items, plan.Items)
		}
		if len(steps) > 1 && bar.out == nil {
			a.say("imported %d of %d (step %d of %d)", done, d.Len(), n+1, len(steps))
		}
	}
	bar.end()
	a.say("%d created, %d updated", plan.Create, plan.Update)
	return nil
}
