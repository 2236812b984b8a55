package workload

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/cluster/feed"
	"github.com/doorward/doorward/iam"
)

// SiteSize describes a store in which no two callers or buckets have the same policies.
type SiteSize struct {
	Users, Groups, GroupsPerUser, Buckets int
	// Sessions have policies of their own. A user has at most one session.
	Sessions int
}

// Site is a population of that kind. Each group grants access to one folder of some buckets, and all users are in group 0.
type Site struct {
	*Population
	size   SiteSize
	groups [][]int // of each user
}

// NewSite returns a site.
func NewSite(size SiteSize, now time.Time) (*Site, error) {
	p, err := New(Config{Seed: 1, Sessions: 0.5, Statements: []int{1}}, now) // odd keys are sessions
	if err != nil {
		return nil, err
	}
	s := &Site{Population: p, size: size}
	var changes []iam.Change
	for n := range size.Groups {
		policy := newGroupPolicy(n, "data")
		group := &iam.Group{Account: iam.FirstAccount, Name: policy.Name, Path: "/", Attached: []iam.ARN{policy.ARN()}}
		changes = append(changes, iam.Change{Policy: policy}, iam.Change{Group: group})
	}
	for n := range size.Buckets {
		changes = append(changes, iam.Change{Bucket: s.newBucket(n)})
	}
	random := rand.New(rand.NewPCG(1, 1))
	for n := range size.Users {
		others := slices.DeleteFunc(random.Perm(size.Groups), func(group int) bool { return group == 0 })
		s.groups = append(s.groups, slices.Concat(others[:size.GroupsPerUser-1], []int{0}))
		changes = append(changes, s.newUser(n, now)...)
	}
	s.view.Store(s.View().Apply(firstIndex+1, changes))
	s.Reset(s.View())
	return s, nil
}

func groupName(n int) string { return fmt.Sprintf("group-%04d", n) }

// BucketName returns the name of a bucket. The groups own the buckets in turn.
func (s *Site) BucketName(n int) string {
	return fmt.Sprintf("project-%04d-%d", n%s.size.Groups, n/s.size.Groups)
}

// listBuckets returns the buckets of a group.
func (s *Site) listBuckets(group int) (names []string) {
	for n := group; n < max(s.size.Buckets, s.size.Groups); n += s.size.Groups {
		names = append(names, s.BucketName(n))
	}
	return names
}

func joinStatements(statements ...string) string {
	return `{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`
}

// grantFolder returns a policy for one folder in the buckets of a group.
func grantFolder(group int, folder string) string {
	return strings.NewReplacer("BUCKETS", fmt.Sprintf("arn:aws:s3:::project-%04d-*", group), "FOLDER", folder).Replace(joinStatements(
		`{"Effect":"Allow","Action":["s3:GetObject","s3:GetObjectVersion"],"Resource":"BUCKETS/FOLDER/*"}`,
		`{"Effect":"Allow","Action":["s3:PutObject","s3:DeleteObject"],"Resource":"BUCKETS/FOLDER/*"}`,
		`{"Effect":"Allow","Action":"s3:ListBucket","Resource":"BUCKETS","Condition":{"StringLike":{"s3:prefix":"FOLDER/*"}}}`,
		`{"Effect":"Allow","Action":["s3:GetBucketLocation","s3:ListAllMyBuckets"],"Resource":"BUCKETS"}`))
}

func newGroupPolicy(n int, folder string) *iam.Policy {
	return &iam.Policy{
		Account: iam.FirstAccount, Name: groupName(n), Path: "/", Default: 1,
		Versions: []iam.PolicyVersion{{Number: 1, Document: grantFolder(n, folder)}},
	}
}

// newBucket returns a bucket whose policy has ten statements. Its Deny is evaluated for every request.
func (s *Site) newBucket(n int) *iam.Bucket {
	const (
		requireTLS = `{"Effect":"Deny","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::%s/*","Condition":{"Bool":{"aws:SecureTransport":"false"}}}`
		guest      = `{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::%s:user/user-%d"},"Action":["s3:GetObject","s3:PutObject"],"Resource":"arn:aws:s3:::%s/team-%d/*"}`
	)
	name := s.BucketName(n)
	statements := []string{fmt.Sprintf(requireTLS, name)}
	for team := range 9 {
		statements = append(statements, fmt.Sprintf(guest, iam.FirstAccount, (n+team)%s.size.Users, name, team))
	}
	return &iam.Bucket{Name: name, Account: iam.FirstAccount, Policy: joinStatements(statements...)}
}

func (s *Site) newUser(n int, now time.Time) []iam.Change {
	u := &iam.User{Account: iam.FirstAccount, Name: fmt.Sprint("user-", n), Path: "/", ID: iam.UniqueID(fmt.Sprintf("AIDA%017d", n)), Status: iam.Active}
	for _, group := range slices.Sorted(slices.Values(s.groups[n])) {
		u.Groups = append(u.Groups, groupName(group))
	}
	changes := []iam.Change{{User: u}, {AccessKey: &iam.AccessKey{ID: s.Key(2 * n), Owner: u.Ref(), Status: iam.Active, Created: s.born}}}
	if n >= s.size.Sessions {
		return changes
	}
	return append(changes, iam.Change{Session: &iam.Session{
		Key: s.Key(2*n + 1), Kind: iam.SessionSelf, Parent: u.Ref(), ParentID: u.ID, Name: "job", Issued: s.born, Expires: iam.At(now.Add(12 * time.Hour)),
		Policies: []string{grantFolder(s.groups[n][0], fmt.Sprint("data/table-", n))}, Holder: new(ancestry.HolderOfUser(u)),
	}})
}

// Downloads returns allowed requests, first one of each user and then one of each session, and so on. Each goes to the least used
// bucket that the caller can read.
func (s *Site) Downloads(count int, now time.Time) ([]Request, error) {
	requests, uses := make([]Request, count), map[string]int{}
	buckets := make([][]string, s.size.Groups)
	for group := range buckets {
		buckets[group] = s.listBuckets(group)
	}
	for n := range requests {
		caller := n % (s.size.Users + s.size.Sessions)
		user := caller % s.size.Users
		key, groups := 2*user, s.groups[user]
		if caller >= s.size.Users {
			key, groups = key+1, groups[:1]
		}
		var readable []string
		for _, group := range groups {
			readable = append(readable, buckets[group]...)
		}
		bucket := slices.MinFunc(readable, func(a, b string) int { return uses[a] - uses[b] })
		uses[bucket]++
		q := Question{Action: "s3:GetObject", Bucket: bucket, Key: fmt.Sprintf("data/table-%d/part.csv", user)}
		if err := requests[n].sign(s.credentials(key, s.Secret(s.Key(key))), q, netip.MustParseAddr("10.20.30.40"), now, false); err != nil {
			return nil, err
		}
	}
	return requests, nil
}

// ChangeSharedPolicy widens the policy that all users have, and returns the index of the change.
func (s *Site) ChangeSharedPolicy() iam.Index {
	old, changes := s.View(), []iam.Change{{Policy: newGroupPolicy(0, "data*")}}
	next := old.Apply(old.Index()+1, changes)
	s.view.Store(next)
	s.Publish([]feed.Step{{Prev: old.Index(), Index: next.Index(), Sum: next.Sum(), Levels: next.LevelSums(), Changes: changes}})
	return next.Index()
}
