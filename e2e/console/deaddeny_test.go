package console

import "testing"

func TestABucketPolicyIsShownWithItsDeadDeny(t *testing.T) {
	s := start(t)
	const dead = `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::ledger"}]}`
	s.doorward(t, "bucket", "policy", "put", "ledger", s.file(t, dead))
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Buckets")
	b.visit("#/buckets/ledger/policy")
	b.see(`A Deny cannot match: statement 1, Action: "s3:DeleteObject" acts on an object`)
	b.visit("#/cluster")
	b.see("Buckets with a Deny that cannot match: ledger.")
}
