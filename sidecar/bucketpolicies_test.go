package sidecar

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"weak"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/subprocess"
	"github.com/doorward/doorward/internal/tier"
)

// repeatNumbered joins n copies of a text by commas, each with its number in place of #.
func repeatNumbered(n int, text string) string {
	all := make([]string, n)
	for i := range all {
		all[i] = strings.ReplaceAll(text, "#", fmt.Sprint(i))
	}
	return strings.Join(all, ",")
}

const (
	numberedUser = `"arn:aws:iam::000000000000:user/user-#"`
	publicGet    = `{"Effect":"Allow","Principal":"*","Action":"s3:GetObject",`
)

func teamsPolicy(statements int) string {
	const team = `{"Effect":"Allow","Principal":{"AWS":` + numberedUser + `},"Action":["s3:GetObject","s3:PutObject"],"Resource":"arn:aws:s3:::NAME/team-#/*"}`
	return document(publicGet+`"Resource":"arn:aws:s3:::NAME/public/*"}`, repeatNumbered(statements-1, team))
}

func numberedBucket(n int, policy string) *iam.Bucket {
	name := fmt.Sprint("project-", n)
	return &iam.Bucket{Name: name, Account: iam.FirstAccount, Policy: strings.ReplaceAll(policy, "NAME", name)}
}

func TestTheDefaultBudgetHoldsThePoliciesOfALargeSite(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	const buckets = 10_000
	compiled, policy := 0, teamsPolicy(10)
	w := newWorld(t, func(c *Config) { c.Events.BucketPolicyCompiled = func() { compiled++ } })
	var changes []iam.Change
	for n := range buckets {
		changes = append(changes, iam.Change{Bucket: numberedBucket(n, policy)})
	}
	w.store.Write(changes...)
	w.caughtUp(w.auth)
	for range 2 {
		for _, c := range changes {
			w.want(w.ask(w.auth, sigv4.Credentials{}, "GET", "/"+c.Bucket.Name+"/public/a"), "")
		}
	}
	if compiled != buckets {
		t.Errorf("%d compilations of %d policies", compiled, buckets)
	}
}

func TestAFormerBucketPolicyIsFreedAndNeverUsed(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]iam.Change{
		"replaced": {Bucket: numberedBucket(0, strings.ReplaceAll(teamsPolicy(2), "public", "shared"))},
		"removed":  {Bucket: numberedBucket(0, "")},
		"deleted":  {Delete: &iam.Deletion{Table: iam.TableBuckets, Name: "project-0"}},
	} {
		t.Run(name, func(t *testing.T) {
			w, former := newWorld(t), numberedBucket(0, teamsPolicy(2))
			w.store.Write(iam.Change{Bucket: former})
			w.caughtUp(w.auth)
			policies := bucketPoliciesOf(w.auth.replica.Current())
			compiled := weak.Make(policies.findStored(former))
			w.store.Write(change)
			w.caughtUp(w.auth)
			runtime.GC()
			if compiled.Value() != nil {
				t.Error("the former policy is still in memory")
			}
			policies.findStored(former) // like a slow request in the former state
			w.want(w.ask(w.auth, sigv4.Credentials{}, "GET", "/project-0/public/a"), iam.AccessDenied)
		})
	}
}

func TestAStatedPolicyOutlivesItsRequestsBuffer(t *testing.T) {
	t.Parallel()
	policies, text := newBucketPolicies(new(Config)), teamsPolicy(2)
	buffer := []byte(text)
	first := policies.findStated(borrow(buffer))
	clear(buffer)
	if policies.findStated(text) != first {
		t.Error("the policy was compiled again")
	}
}

func TestACachedBucketPolicyDoesNotAllocate(t *testing.T) {
	policies, record := newBucketPolicies(new(Config)), numberedBucket(0, teamsPolicy(10))
	allocations := testing.AllocsPerRun(100, func() {
		policies.findStored(record)
		policies.findStated(record.Policy)
	})
	if allocations != 0 {
		t.Errorf("%v allocations", allocations)
	}
}

// hasEvicted reports whether any of the first few of n numbered buckets has lost its compiled policy.
func hasEvicted(p *bucketPolicies, policy string, n int) bool {
	for i := range min(n, 8) {
		b := numberedBucket(i, policy)
		if _, ok := p.compiled.Get(p.seed.Hash(b.Name), b.Policy); !ok {
			return true
		}
	}
	return false
}

func TestBucketPoliciesOfEveryShapeStayWithinTheBudget(t *testing.T) {
	tier.CI(t)
	if subprocess.Delegate(t) {
		return
	}
	const budget = 12 << 20
	letters := make([]rune, 6500)
	for n := range letters {
		letters[n] = rune(0x4e00 + n)
	}
	withCondition := func(operator, key, values string) string {
		return document(publicGet + `"Resource":"arn:aws:s3:::NAME/*","Condition":{"StringEquals":{"aws:UserAgent":"NAME"},"` + operator + `":{"` + key + `":[` + values + `]}}}`)
	}
	for name, policy := range map[string]string{
		"one statement":  document(publicGet + `"Resource":"arn:aws:s3:::NAME/*"}`),
		"10 statements":  teamsPolicy(10),
		"110 statements": teamsPolicy(110),
		"principals":     document(`{"Effect":"Allow","Action":"*","Principal":{"AWS":[` + repeatNumbered(450, numberedUser) + `]},"Resource":"arn:aws:s3:::NAME/*"}`),
		"variables":      document(repeatNumbered(150, publicGet+`"Resource":"arn:aws:s3:::NAME/${aws:username}/#/*"}`)),
		"resources":      document(publicGet + `"Resource":[` + repeatNumbered(750, `"arn:aws:s3:::NAME/#/*"`) + `]}`),
		"letters":        document(publicGet + `"Resource":"arn:aws:s3:::NAME/*?` + string(letters) + `*"}`),
		"wildcards":      withCondition("StringLike", "aws:Referer", repeatNumbered(3300, `"*?*"`)),
		"accents":        withCondition("StringLike", "aws:Referer", repeatNumbered(2400, `"*?é*"`)),
		"networks":       withCondition("IpAddress", "aws:SourceIp", repeatNumbered(1200, `"2001:#::/32"`)),
		"spaces":         teamsPolicy(2) + strings.Repeat(" ", 20_000),
	} {
		policies, before := newBucketPolicies(&Config{BucketPolicyBytes: budget}), heap()
		for n := 0; !hasEvicted(policies, policy, n); n++ {
			policies.findStored(numberedBucket(n, policy))
			if n&(n-1) == 0 && heap()-before > 2*budget {
				break
			}
		}
		used := heap() - before
		t.Logf("%s: %d%% of the budget", name, 100*used/budget)
		if used > budget+2*compilerBytes || used < budget/3 {
			t.Errorf("%s: the heap has grown by %d bytes, and the budget is %d", name, used, budget)
		}
		runtime.KeepAlive(policies)
	}
}

func TestCallersWhoseHashesCollideKeepTheirOwnPolicies(t *testing.T) {
	t.Parallel()
	const users = 3 * waysPerSet
	w := newWorld(t, func(c *Config) { c.Callers = waysPerSet }) // one set for all
	for n := range users {
		own := fmt.Sprintf(`{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::home/%d"}`, n)
		w.key(w.user(fmt.Sprint("user", n), document(own)).Ref(), fmt.Sprint("AKIAUSER", n))
	}
	w.caughtUp(w.auth)
	for turn := range 2 * users {
		key := cred(fmt.Sprint("AKIAUSER", turn%users))
		w.want(w.ask(w.auth, key, "GET", fmt.Sprint("/home/", turn%users)), "")
		w.want(w.ask(w.auth, key, "GET", fmt.Sprint("/home/", (turn+1)%users)), iam.AccessDenied)
	}
}
