package api

import (
	"fmt"
	"iter"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

const (
	pastPhotos = "/v1/past-access?resource=s3://photos&since="
	worldBegan = "2026-11-24T12:00:00Z"
	oneDay     = 24 * time.Hour
)

// wantPast compares the rows of a list, except that of the root user. Each has the days of November on which it begins and ends.
func (w *world) wantPast(by credentials, query string, want ...string) {
	w.t.Helper()
	var past v1.PastAccess
	decodeInto(w.t.(*testing.T), w.json(by, "GET", pastPhotos+query, ""), &past)
	var got []string
	for _, r := range past.Principals {
		details := r.Through + strings.Join(r.Trusted, ";")
		for _, kind := range []string{"read", "write"} {
			if x := r.Access[kind]; x.AllowedBy != nil {
				details += " " + kind + ":" + x.Reach
			}
		}
		if r.Kind != "root" {
			got = append(got, strings.Join(strings.Fields(fmt.Sprintf("%s %s %s-%s %s", r.Kind, r.Name, r.From[8:10], r.To[8:10], details)), " "))
		}
	}
	if !slices.Equal(got, want) || len(past.Notes) != 1 {
		w.t.Errorf("%s:\n got %q\nwant %q\nnotes %q", query, got, want, past.Notes)
	}
}

func (w *world) wantNoPast(by credentials, query string, status int, message string) {
	w.t.Helper()
	if a := w.json(by, "GET", pastPhotos+query, ""); a.status != status || !strings.Contains(a.message, message) {
		w.t.Errorf("%s: got %d %s, want %d %q", query, a.status, a.body, status, message)
	}
}

func TestPastAccessHasThePeriodsOfMembersAndRoles(t *testing.T) {
	w := newWorld(t)
	trust := func(user string) string {
		return fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow",%s,"Action":"sts:AssumeRole","Condition":{"Bool":{"aws:SecureTransport":"true"}}}}`, principalOf(user))
	}
	w.putGroup("staff", allow("s3:GetObject", "arn:aws:s3:::photos/*"))
	w.putUser("ann", []string{"staff"})
	w.putUser("bob", []string{"staff"}, deny("s3:PutObject", "*"))
	w.must(w.root, "CreateRole", "RoleName", "job", "AssumeRolePolicyDocument", trust("ann"))
	w.must(w.root, "PutRolePolicy", "RoleName", "job", "PolicyName", "p", "PolicyDocument", allow("s3:GetObject", "*"))
	w.pass(oneDay)
	w.must(w.root, "PutGroupPolicy", "GroupName", "staff", "PolicyName", "p0", "PolicyDocument", allow("s3:GetObject s3:PutObject", "arn:aws:s3:::photos/*"))
	w.must(w.root, "UpdateAssumeRolePolicy", "RoleName", "job", "PolicyDocument", trust("bob"))
	w.pass(oneDay)
	w.must(w.root, "RemoveUserFromGroup", "GroupName", "staff", "UserName", "ann")
	w.pass(oneDay)
	w.must(w.root, "AddUserToGroup", "GroupName", "staff", "UserName", "ann", "Expires", "2026-11-28T12:00:00Z")
	w.pass(2 * oneDay)
	const secure = " if aws:SecureTransport Bool true read:all"
	w.wantPast(w.root, worldBegan+"&until=2030-01-01",
		"group staff 24-25 read:all", "group staff 25-29 read:all write:all",
		"role job 24-25 arn:aws:iam::000000000000:user/ann"+secure, "role job 25-29 arn:aws:iam::000000000000:user/bob"+secure,
		"user ann 24-26 staff", "user ann 27-28 staff", "user bob 24-25 staff", "user bob 25-29 read:all")
	w.must(w.root, "DeleteRolePolicy", "RoleName", "job", "PolicyName", "p")
	w.wantPast(w.root, "2026-11-27&until=2026-11-27",
		"group staff 27-28 read:all write:all", "role job 27-28 arn:aws:iam::000000000000:user/bob"+secure, "user ann 27-28 staff", "user bob 27-28 read:all")
	w.wantNoPast(w.root, "2026-12-01", 400, "in the future")
	w.wantNoPast(w.root, "2026-11-27&until=2026-11-25", 400, "ends before")
	w.wantNoPast(w.root, "March", 400, "neither a day")
}

func TestPastAccessBeginsWithTheWholeHistory(t *testing.T) {
	w := newWorldAt(t, iam.WholeHistoryLevel-1, call.Config{})
	w.putUser("ann", nil, allow("s3:GetObject", "*"))
	w.pass(oneDay)
	w.wantNoPast(w.root, worldBegan, 400, "from cluster version 21 on")
	w.propose(iam.RaiseLevel{Level: wire.FeatureLevel})
	w.pass(oneDay)
	w.wantNoPast(w.root, worldBegan, 400, "can be answered is 2026-11-25T12:00:00Z: the history has recorded")
	w.wantPast(w.root, "2026-11-25T12:00:00Z", "user ann 25-26 read:all")

	w.store.trimmed = map[iam.AccountID]iam.HistoryEntry{account: {Time: iam.At(w.now().Add(-time.Hour))}}
	w.wantNoPast(w.root, worldBegan, 400, "can be answered is 2026-11-26T11:00:00Z: the size limit")
	if told := w.json(w.root, "GET", "/v1/history?MaxItems=1", "").header.Get("X-Doorward-Warnings"); !strings.Contains(told, "history.keep_mib") {
		t.Errorf("the history warns: %q", told)
	}
	w.store.machine.BeginEpoch(2, iam.At(w.now().Add(-time.Minute)), wire.FeatureLevel)
	w.wantNoPast(w.root, worldBegan, 400, "can be answered is 2026-11-26T11:59:00Z: the store was restored")
}

func TestPastAccessNotesAnEarlierLevel(t *testing.T) {
	w := newWorld(t)
	w.pass(oneDay)
	w.putOldRecords(iam.Change{Level: &iam.Level{Number: wire.FeatureLevel + 1}})
	former := iam.Restored{Change: iam.Change{Level: &iam.Level{Number: wire.FeatureLevel}}}
	w.store.silent = append(w.store.silent, iam.HistoryEntry{Index: w.store.index, Command: 1, Time: iam.At(w.now()), Silent: []iam.Restored{former}})
	for since, notes := range map[string]int{worldBegan: 2, "2026-11-25T12:00:00Z": 1} {
		if got := getAs[v1.PastAccess](w, pastPhotos+since).Notes; len(got) != notes {
			t.Errorf("since %s: %q", since, got)
		}
	}
}

func TestAClockThatWasAheadEndsOnlyEarlierAnswers(t *testing.T) {
	w := newWorld(t)
	w.pass(1000 * oneDay)
	w.putUser("ann", nil, allow("s3:GetObject", "*"))
	w.pass(-999 * oneDay)
	w.putGroup("next")
	w.pass(oneDay)
	w.wantNoPast(w.root, worldBegan, 400, "can be answered is 2026-11-25T12:00:00Z: a node's clock")
	w.wantPast(w.root, "2026-11-25T12:00:00Z", "user ann 25-26 read:all")
}

func TestPastAccessShowsNothingOfAnotherOwner(t *testing.T) {
	w := newWorld(t)
	const tenant iam.AccountID = "111111111111"
	auditor := w.tenant("auditor", allow("doorward:ReadAccountAudit", "*"))
	w.putUser("ann", nil)
	w.putBucket("photos", bucketPolicy("Allow", `"*"`, "s3:GetObject"))
	w.pass(oneDay)
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: tenant}})
	w.pass(oneDay)
	w.wantPast(auditor, worldBegan, "unknown the bucket was not in this account 24-25")
	w.wantPast(w.root, worldBegan,
		"unknown the bucket was not in this account 25-26", "all users 24-25 read:all", "everyone 24-25 read:all", "user ann 24-25 all users")
}

func TestPastAccessIsUnknownWhereAnErasedAccountMayHaveOwnedTheBucket(t *testing.T) {
	w := newWorld(t)
	w.pass(oneDay)
	w.putBucket("photos", "") // as a transfer looks after the erasure
	w.pass(oneDay)
	w.wantPast(w.root, worldBegan)
	w.propose(iam.Forget{Gone: []iam.Forgotten{{Account: "111111111111"}}})
	w.wantPast(w.root, worldBegan, "unknown an erased account may have owned the bucket 24-25")
}

// mappedDirectory has an entry in ldap.policies.
type mappedDirectory struct{ nodeapi.Directory }

func (mappedDirectory) Mapping() map[string][]string {
	return map[string][]string{"cn=all": {"readonly"}}
}

func TestPastAccessIsUnknownForTheMembersOfADirectory(t *testing.T) {
	w := newWorldAs(t, call.Config{Directories: func() map[iam.AccountID]nodeapi.Directory {
		return map[iam.AccountID]nodeapi.Directory{account: mappedDirectory{}}
	}})
	w.pass(oneDay)
	readonly := []iam.ARN{"arn:aws:iam::000000000000:policy/readonly"}
	w.propose(iam.CreateGroup{Group: iam.Group{Account: account, Name: "staff", Path: "/", ID: "AGPA1", DN: "cn=staff", Attached: readonly}})
	w.pass(oneDay)
	w.wantPast(w.root, worldBegan, "unknown members of cn=staff who have no user 25-26",
		"unknown members of the groups in ldap.policies, which has no history 24-26", "group staff 25-26 read:all")
}

func TestADenyAppliesToPastAccess(t *testing.T) {
	w := newWorld(t)
	for n, row := range []struct {
		document string
		status   int
	}{
		{deny("iam:SimulatePrincipalPolicy", "*"), 403},
		{deny("doorward:*", "arn:aws:s3:::photos"), 403},
		{deny("doorward:*", "arn:aws:doorward:::bucket/photos"), 403},
		{deny("doorward:*", "arn:aws:s3:::payroll"), 200},
	} {
		w.wantNoPast(w.user(fmt.Sprint("auditor", n), allow("doorward:ReadAccountAudit", "*"), row.document), worldBegan, row.status, "")
	}
}

// brokenHistory is a history whose reads wait for a gate, if it has one, and then fail with an error, if it has one.
type brokenHistory struct {
	nodeapi.History
	gate chan struct{}
	err  error
}

func (h brokenHistory) Whole(before iam.Index) iter.Seq2[iam.HistoryEntry, error] {
	if h.err != nil {
		return func(yield func(iam.HistoryEntry, error) bool) { yield(iam.HistoryEntry{}, h.err) }
	}
	<-h.gate
	return h.History.Whole(before)
}

type damagedFile struct{ error }

func (damagedFile) Gap() (iam.Time, bool) { return 0, true }

func TestPastAccessFailsAtADamagedFile(t *testing.T) {
	w := newWorld(t)
	w.server.node.History = brokenHistory{History: w.store, err: damagedFile{}}
	w.wantNoPast(w.root, worldBegan, 503, "another node")
}

func TestAccountsTakeTurnsToListPastAccess(t *testing.T) {
	w := newWorld(t)
	other := w.tenant("auditor", allow("doorward:ReadAccountAudit", "*"))
	synctest.Test(t, func(t *testing.T) {
		gate, finished := make(chan struct{}), make(chan string, 4)
		w.server.node.History = brokenHistory{History: w.store, gate: gate}
		callers := []credentials{w.root, w.root, w.root, other}
		for _, by := range callers {
			r := w.signedRequest(by, sigv4.IAM, "GET", pastPhotos+worldBegan, "")
			go func() {
				response := httptest.NewRecorder()
				w.server.ServeHTTP(response, r)
				finished <- fmt.Sprint(response.Code, by == other)
			}()
			synctest.Wait()
		}
		var order []string
		for range callers {
			gate <- struct{}{}
			order = append(order, <-finished)
			synctest.Wait()
		}
		if want := []string{"200 false", "200 true", "200 false", "200 false"}; !slices.Equal(order, want) {
			t.Errorf("got %q, want %q", order, want)
		}
	})
}

func TestAnOldUndoEnablesNoSecret(t *testing.T) {
	for _, row := range []struct {
		days           time.Duration
		enables, works bool
	}{{29, false, true}, {31, false, false}, {31, true, true}} {
		w := newWorld(t)
		ann := w.user("ann")
		w.mustJSON(w.root, "DELETE", "/v1/users/ann?cascade=true", "")
		deletion := w.newest()
		w.pass(row.days * oneDay)
		done := w.undoWith(w.root, v1.ChangesToUndo{Changes: []string{deletion}, EnableSecrets: row.enables})
		if isNamed := strings.Contains(fmt.Sprint(done.Stays), ann.id+" is restored as disabled"); w.authenticates(ann) != row.works || isNamed == row.works {
			t.Errorf("%+v: %q", row, done.Stays)
		}
	}
}

func TestPastAccessTellsUsersWithTheSamePoliciesApart(t *testing.T) {
	denial := deny("s3:GetObject s3:GetObjectVersion", "arn:aws:s3:::photos/*")
	for name, restrictBob := range map[string]func(*world){
		"a bucket policy names one": func(w *world) { w.putBucket("photos", withElement(denial, principalOf("bob"))) },
		"its condition names one": func(w *world) {
			w.putBucket("photos", withElement(denial, `"Principal":"*","Condition":{"StringEquals":{"aws:username":"bob"}}`))
		},
		"one is disabled": func(w *world) {
			w.propose(iam.UpdateUser{User: iam.Ref{Account: account, Kind: iam.KindUser, Name: "bob"}, Status: iam.Inactive})
		},
		"an own Deny has a condition on the name": func(w *world) {
			personal := withElement(denial, `"Condition":{"StringEquals":{"aws:username":"bob"}}`)
			for _, user := range []string{"ann", "bob", "cleo"} {
				w.must(w.root, "PutUserPolicy", "UserName", user, "PolicyName", "not-bob", "PolicyDocument", personal)
			}
		},
		"one has a boundary": func(w *world) {
			boundary := w.must(w.root, "CreatePolicy", "PolicyName", "limit", "PolicyDocument", allow("iam:GetUser", "*")).text("Arn")
			w.must(w.root, "PutUserPermissionsBoundary", "UserName", "bob", "PermissionsBoundary", boundary)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			for _, user := range []string{"ann", "bob", "cleo"} {
				w.putUser(user, nil, allow("s3:GetObject", "arn:aws:s3:::photos/*"))
			}
			restrictBob(w)
			w.pass(oneDay)
			w.wantPast(w.root, worldBegan, "user ann 24-25 read:all", "user cleo 24-25 read:all")
		})
	}
}

func TestPastAccessFollowsEachOfSeveralEqualUsers(t *testing.T) {
	w := newWorld(t)
	reads := allow("s3:GetObject s3:GetObjectVersion", "arn:aws:s3:::photos/*")
	denial := deny("s3:GetObject s3:GetObjectVersion", "arn:aws:s3:::photos/*")
	w.putGroup("red", reads)
	w.putGroup("blue", reads)
	w.putUser("ann", []string{"red"})
	w.putUser("bob", []string{"red"})
	w.putUser("cleo", []string{"blue"})
	w.putUser("dan", nil, reads)
	for _, policy := range []string{withElement(denial, principalOf("bob")), withElement(denial, `"Principal":"*"`), ""} {
		w.pass(oneDay)
		w.putBucket("photos", policy)
	}
	w.pass(oneDay)
	w.wantPast(w.root, worldBegan,
		"group blue 24-26 read:all", "group blue 27-28 read:all", "group red 24-26 read:all", "group red 27-28 read:all",
		"user ann 24-26 red", "user ann 27-28 red", "user bob 24-25 red", "user bob 27-28 red",
		"user cleo 24-26 blue", "user cleo 27-28 blue", "user dan 24-26 read:all", "user dan 27-28 read:all")
}

func TestPastAccessHasTheChangesOfAnInlinePolicy(t *testing.T) {
	w := newWorld(t)
	w.putUser("ann", nil)
	for _, bucket := range []string{"videos", "photos", "music", "videos", "*", "music"} {
		document := allow("s3:GetObject s3:GetObjectVersion", "arn:aws:s3:::"+bucket+"/*")
		w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "project", "PolicyDocument", document)
		w.pass(oneDay)
	}
	w.wantPast(w.root, worldBegan, "user ann 25-26 read:all", "user ann 28-29 read:all")
}
