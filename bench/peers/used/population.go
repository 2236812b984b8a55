package used

import (
	"fmt"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

// Size is the size of a store. The first account has these identities and buckets; each other account has few.
type Size struct{ Users, Groups, Buckets, Accounts, UsageDays, Changes int }

// The sizes that the benchmark measures.
var (
	Usual   = Size{Users: 5_000, Groups: 500, Buckets: 2_000, Accounts: 50, UsageDays: 26, Changes: 100_000}
	Tenfold = Size{Users: 50_000, Groups: 5_000, Buckets: 20_000, Accounts: 50, UsageDays: 26, Changes: 100_000}
	// Tiny is for dry runs.
	Tiny = Size{Users: 600, Groups: 20, Buckets: 80, Accounts: 3, UsageDays: 4, Changes: 500}
)

// The records that pages and commands are about.
const (
	everybody    = "staff"         // the group of all users, and its policy
	sharedBucket = "bucket-000001" // that group can read it
	publicBucket = "bucket-000000"
	teamBucket   = "bucket-000012" // its policy names a user
	ordinaryUser = "user-000007"
	storageAdmin = "user-000008" // is allowed everything in S3
	smallTenant  = "tenant-1"

	secret      = "a-Secret-of-the-benchmark-1"
	tenantUsers = 5
	roles       = 20
)

func userName(n int) string   { return fmt.Sprintf("user-%06d", n) }
func keyID(n int) string      { return fmt.Sprintf("key%06d", n) }
func teamName(n int) string   { return fmt.Sprintf("team-%06d", n) }
func bucketName(n int) string { return fmt.Sprintf("bucket-%06d", n) }

func userARN(account iam.AccountID, n int) iam.ARN {
	return (&iam.User{Account: account, Name: userName(n), Path: "/"}).ARN()
}

// statement returns a policy of one statement. head holds its elements other than Resource.
func statement(head string, buckets ...string) portable.Text {
	resources := ""
	for _, name := range buckets {
		resources += fmt.Sprintf(`,"arn:aws:s3:::%s","arn:aws:s3:::%[1]s/*"`, name)
	}
	return portable.Text(fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{%s,"Resource":[%s]}]}`, head, resources[1:]))
}

const (
	allowRead  = `"Effect":"Allow","Action":["s3:GetObject","s3:ListBucket"]`
	allowWrite = `"Effect":"Allow","Action":["s3:GetObject","s3:ListBucket","s3:PutObject","s3:DeleteObject"]`
)

func (s Size) teams() int { return s.Groups - 1 }

// teamsOf returns the two teams of a user. Few users have the same pair.
func (s Size) teamsOf(user int) (first, second int) {
	first = user % s.teams()
	return first, (first + 1 + user/s.teams()%(s.teams()-1)) % s.teams()
}

// bucketOf returns one of the buckets of a team.
func (s Size) bucketOf(team, n int) string {
	each := s.Buckets / s.Groups
	return bucketName((team+1)*each + n%each)
}

// identities returns the identities of the first account. Each user has an access key and is in three groups, each with a policy.
// A tenth of the users also have an inline policy, and a fiftieth a service account.
func (s Size) identities() portable.Document {
	d := portable.Document{Format: portable.Format}
	addGroup := func(name string, document portable.Text) {
		d.Policies = append(d.Policies, portable.Policy{Name: name, Document: document})
		d.Groups = append(d.Groups, portable.Group{Name: name, Policies: []string{name}})
	}
	addGroup(everybody, statement(allowRead, sharedBucket))
	for team := range s.teams() {
		var buckets []string
		for n := range s.Buckets / s.Groups {
			buckets = append(buckets, s.bucketOf(team, n))
		}
		addGroup(teamName(team), statement(allowWrite, buckets...))
	}
	for n := range roles {
		trust := fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":%q},"Action":"sts:AssumeRole"}]}`, iam.FirstAccount.Root())
		d.Roles = append(d.Roles, portable.Role{Name: fmt.Sprint("role-", n), Trust: portable.Text(trust), Policies: []string{everybody}})
	}
	for n := range s.Users {
		first, second := s.teamsOf(n)
		u := portable.User{Name: userName(n), Groups: []string{everybody, teamName(first), teamName(second)}, Keys: []portable.Key{{ID: keyID(n), Secret: secret}}}
		if n%10 == 0 {
			u.Inline = []portable.Inline{{Name: "own", Document: statement(allowRead, bucketName(n*7%s.Buckets))}}
		}
		if u.Name == storageAdmin {
			u.Policies = []string{"readwrite"}
		}
		d.Users = append(d.Users, u)
		if n%50 == 0 {
			d.ServiceAccounts = append(d.ServiceAccounts, portable.ServiceAccount{ID: fmt.Sprintf("service%06d", n), Secret: secret, Parent: u.Name})
		}
	}
	return d
}

// bucketPolicy returns the policy of a bucket, or "". A quarter of the buckets have one: a tenth of those are public, four tenths
// require TLS, and the others grant access to a user.
func (s Size) bucketPolicy(n int) string {
	head := fmt.Sprintf(`%s,"Principal":{"AWS":%q}`, allowRead, userARN(iam.FirstAccount, n%s.Users))
	switch {
	case n%4 != 0:
		return ""
	case n/4%10 == 0:
		head = allowRead + `,"Principal":"*"`
	case n/4%10 > 5:
		head = `"Effect":"Deny","Action":"s3:*","Principal":"*","Condition":{"Bool":{"aws:SecureTransport":"false"}}`
	}
	return string(statement(head, bucketName(n)))
}

// usageOf returns the usage of a day until an hour: each user reads in three hours and writes in one, in one of its buckets.
func (s Size) usageOf(day iam.Day, until iam.Hour, tenants []iam.AccountID) (rows []iam.Usage) {
	add := func(account iam.AccountID, bucket string, user int) {
		principal := userARN(account, user)
		for n, kind := range []iam.UsageKind{iam.UsageRead, iam.UsageRead, iam.UsageRead, iam.UsageWrite} {
			hour := min(day.Time().Hour()+iam.Hour((user+5*n)%24), until)
			rows = append(rows, iam.Usage{Hour: hour, Account: account, Bucket: bucket, Principal: principal, Kind: kind, Requests: 20, Successes: 19, Sent: uint64(user) << 10})
		}
	}
	for user := range s.Users {
		team, _ := s.teamsOf(user)
		add(iam.FirstAccount, s.bucketOf(team, user/s.teams()+int(day)), user)
	}
	for n, account := range tenants {
		for user := range tenantUsers {
			add(account, tenantName(n), user)
		}
	}
	return rows
}

// tenantName is the name of a tenant, and of its bucket.
func tenantName(n int) string { return fmt.Sprint("tenant-", n+1) }
