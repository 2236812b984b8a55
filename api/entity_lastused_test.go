package api

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// told is an activity of which a test says everything.
type told struct {
	nodeapi.Inactive
	nodeapi.LastUses
}

func (t *told) Known(context.Context) nodeapi.LastUses { return t.LastUses }

// TestAnEmptyLastUseMeansUnused holds what clean-up scripts rely on: they delete roles whose RoleLastUsed is empty or long ago
// (IAM API reference, RoleLastUsed: null if the role has not been used within the tracking period).
func TestAnEmptyLastUseMeansUnused(t *testing.T) {
	t.Parallel()
	const never = ""
	for name, test := range map[string]struct {
		used     int // days ago; -1: never
		since    int // days ago, the nodes have kept uses from then on
		full     bool
		silent   []string
		imported bool
		want     int // days ago; -1: empty
	}{
		"used today":                                      {used: 0, since: 100, want: 0},
		"used 20 days ago":                                {used: 20, since: 100, want: 20},
		"never used":                                      {used: -1, since: 100, want: -1},
		"older than what is known":                        {used: -1, since: 10, want: 11},
		"used, and older than what is known":              {used: 5, since: 10, want: 5},
		"there was no room for some uses":                 {used: 20, since: 100, full: true, want: 0},
		"there was no room for the only use":              {used: -1, since: 100, full: true, want: 0},
		"a node does not respond":                         {used: -1, since: 100, silent: []string{"old"}, want: 0},
		"imported, and perhaps used where it came from":   {used: -1, since: 100, imported: true, want: 30},
		"imported 30 days ago, and used here 20 days ago": {used: 20, since: 100, imported: true, want: 20},
	} {
		t.Run(name, func(t *testing.T) {
			activity := &told{}
			w := newWorldAs(t, call.Config{Activity: activity})
			made := iam.Role{
				Account: iam.FirstAccount, Name: "backup", Path: "/", ID: "AROAEXAMPLEEXAMPLEEXA", Created: iam.At(w.now().AddDate(0, 0, -30)),
				Trust: `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"sts:AssumeRole"}]}`,
			}
			if test.imported {
				made.Origin = "aws:old"
			}
			w.propose(iam.CreateRole{Role: made})
			today := iam.At(w.now()).Day()
			activity.LastUses = nodeapi.LastUses{Since: today - iam.Day(test.since), Full: test.full, Nodes: test.silent, Of: func(by iam.Ref) map[string]iam.Day {
				if by != made.Ref() || test.used < 0 {
					return nil
				}
				return map[string]iam.Day{"s3:GetObject": today - iam.Day(test.used), "s3:PutObject": today - 90}
			}}
			want := never
			if test.want >= 0 {
				want = (today - iam.Day(test.want)).Time().ISO()[:len("2026-12-20")]
			}
			got := w.must(w.root, "GetRole", "RoleName", "backup").text("LastUsedDate")
			if got = got[:min(len(got), len("2026-12-20"))]; got != want {
				t.Errorf("last used %q, want %q", got, want)
			}
		})
	}
}

// TestGetCallerIdentityIsAUse holds that a call which needs no permission counts.
func TestGetCallerIdentityIsAUse(t *testing.T) {
	t.Parallel()
	noted := &notes{}
	w := newWorldAs(t, call.Config{Activity: noted})
	w.must(w.user("ann"), "GetCallerIdentity")
	if len(noted.all) != 1 || noted.all[0] != "ann sts:GetCallerIdentity" {
		t.Errorf("noted %q", noted.all)
	}
}

type notes struct {
	nodeapi.Inactive
	all []string
}

func (n *notes) Note(by iam.Ref, action string) { n.all = append(n.all, by.Name+" "+action) }

func TestServiceLastAccessed(t *testing.T) {
	t.Parallel()
	activity := &told{}
	w := newWorldAs(t, call.Config{Activity: activity})
	today := iam.At(w.now()).Day()
	activity.LastUses = nodeapi.LastUses{Since: today - 50, Of: func(by iam.Ref) map[string]iam.Day {
		if by.Name != "ann" {
			return nil
		}
		return map[string]iam.Day{"s3:GetObject": today - 3, "s3:PutObject": today, "iam:GetUser": today - 1}
	}}
	w.user("ann", allow("s3:*", "*"), allow("sts:AssumeRole", "*"))
	w.user("bob", allow("s3:*", "*"))
	ask := func(arn, granularity string) answer {
		id := w.must(w.root, "GenerateServiceLastAccessedDetails", "Arn", arn, "Granularity", granularity).text("JobId")
		return w.must(w.root, "GetServiceLastAccessedDetails", "JobId", id)
	}
	ann := ask(arnOf+"ann", "ACTION_LEVEL")
	if got := ann.texts("ServiceNamespace"); !slices.Equal(got, []string{"s3", "sts"}) {
		t.Errorf("the services that ann may use: %q", got)
	}
	if got := ann.texts("ActionName"); !slices.Equal(got, []string{"GetObject", "PutObject"}) {
		t.Errorf("the actions that ann used: %q", got)
	}
	if got := ann.texts("LastAuthenticatedEntity"); !slices.Equal(got, []string{arnOf + "ann"}) || ann.text("JobStatus") != "COMPLETED" {
		t.Errorf("used by %q: %s", got, ann.body)
	}
	if bob := ask(arnOf+"bob", "SERVICE_LEVEL"); bob.text("LastAuthenticated") != "" || bob.text("TotalAuthenticatedEntities") != "0" {
		t.Errorf("bob has used nothing: %s", bob.body)
	}
	activity.Nodes, activity.Since = []string{"old"}, 0
	w.pass(2 * time.Minute)
	if bob := ask(arnOf+"bob", "SERVICE_LEVEL"); bob.text("LastAuthenticated") == "" {
		t.Errorf("bob may have used S3 where it is not told: %s", bob.body)
	}
	stolen := w.must(w.root, "AssumeRole").text("SessionToken")
	w.want(w.call(w.root, "GetServiceLastAccessedDetails", "JobId", stolen), 404, "NoSuchEntity")
}

// TestAnImportedKeyIsNotUnused holds that scripts which delete unused keys leave those that another system knew.
func TestAnImportedKeyIsNotUnused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for name, origin := range map[string]string{"here": "", "elsewhere": "minio:eu"} {
		w.propose(iam.CreateUser{User: iam.User{Account: iam.FirstAccount, Name: name, Path: "/", ID: iam.UniqueID("AIDA" + name), Created: iam.At(w.now()), Origin: origin}})
		got := w.must(w.root, "GetAccessKeyLastUsed", "AccessKeyId", w.key(name).id)
		if unused := got.text("LastUsedDate") == ""; unused != (origin == "") {
			t.Errorf("a key of a user from %q: %s", origin, got.body)
		}
	}
}
