package api

import "testing"

// The calls below are those of tools that manage identities by themselves, in their order, as their sources have them.
// docs/integrations.md says how each is set up.

// TestAKubernetesControllerKeepsAPolicy is aws-controllers-k8s/iam-controller: it looks for a resource before it makes it, and makes
// room for a new version by the dates of the others.
func TestAKubernetesControllerKeepsAPolicy(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const arn = "arn:aws:iam::000000000000:policy/reports"
	w.play(t, w.root, step{"GetPolicy", []string{"PolicyArn", arn}, "NoSuchEntity"}, do("CreatePolicy", "PolicyName", "reports", "PolicyDocument", allow("s3:GetObject", "*"), "Path", "/"))
	for range 6 {
		w.pass(1e9)
		versions := w.play(t, w.root, do("GetPolicy", "PolicyArn", arn), do("ListPolicyTags", "PolicyArn", arn), do("ListPolicyVersions", "PolicyArn", arn))[2]
		if ids := versions.texts("VersionId"); len(ids) == 5 {
			w.play(t, w.root, do("DeletePolicyVersion", "PolicyArn", arn, "VersionId", ids[4]))
		}
		w.play(t, w.root, do("CreatePolicyVersion", "PolicyArn", arn, "PolicyDocument", allow("s3:PutObject", "*"), "SetAsDefault", "true"))
	}
	for _, version := range w.must(w.root, "ListPolicyVersions", "PolicyArn", arn).texts("VersionId") {
		if version != "v7" {
			w.play(t, w.root, do("DeletePolicyVersion", "PolicyArn", arn, "VersionId", version))
		}
	}
	w.play(t, w.root, do("DeletePolicy", "PolicyArn", arn))
}

func TestAKubernetesControllerKeepsAUser(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const name, readOnly = "reporter", "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"
	find := []step{do("GetUser", "UserName", name), do("ListAttachedUserPolicies", "UserName", name), do("ListUserPolicies", "UserName", name), do("ListUserTags", "UserName", name)}
	w.play(t, w.root, step{"GetUser", []string{"UserName", name}, "NoSuchEntity"}, do("CreateUser", "UserName", name, "Path", "/"))
	w.play(t, w.root, find...)
	w.play(t, w.root, do("AttachUserPolicy", "UserName", name, "PolicyArn", readOnly), do("PutUserPolicy", "UserName", name, "PolicyName", "own", "PolicyDocument", allow("s3:*", "*")),
		do("TagUser", "UserName", name, "Tags.member.1.Key", "services.k8s.aws/controller-version", "Tags.member.1.Value", "iam-v1.4.0"),
		do("PutUserPermissionsBoundary", "UserName", name, "PermissionsBoundary", readOnly), do("DeleteUserPermissionsBoundary", "UserName", name))
	w.play(t, w.root, append(find, do("GetUserPolicy", "UserName", name, "PolicyName", "own"))...)
	w.play(t, w.root, do("DetachUserPolicy", "UserName", name, "PolicyArn", readOnly), do("DeleteUserPolicy", "UserName", name, "PolicyName", "own"), do("DeleteUser", "UserName", name))
}

// TestACOSIDriverGrantsABucket is scality/cosi-driver: a user for each grant, with a policy named like the bucket.
func TestACOSIDriverGrantsABucket(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const name, bucket = "ba-6f0b3c2e-4d8a-4f0e-9f43-0a6b7c1d2e3f", "reports-bc-1"
	driver := w.user("cosi", allow("iam:*", "*"))
	made := w.play(t, driver, do("CreateUser", "UserName", name),
		do("PutUserPolicy", "UserName", name, "PolicyName", bucket, "PolicyDocument", allow("s3:*", "arn:aws:s3:::"+bucket)), do("CreateAccessKey", "UserName", name))
	w.play(t, driver, do("GetUser", "UserName", name), do("DeleteUserPolicy", "UserName", name, "PolicyName", bucket), do("ListAccessKeys", "UserName", name),
		do("DeleteAccessKey", "UserName", name, "AccessKeyId", made[2].text("AccessKeyId")), do("DeleteUser", "UserName", name), step{"GetUser", []string{"UserName", name}, "NoSuchEntity"})
}

// TestPolicyAutopilotMendsADenial is awslabs/iam-policy-autopilot, fix-access-denied: it adds an inline policy of its own, statement by
// statement. What it reads from the S3 server's message is tested in package sidecar.
func TestPolicyAutopilotMendsADenial(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("ann")
	const name = "IamPolicyAutopilotUserann"
	w.play(t, w.root, do("GetCallerIdentity"), do("ListUserPolicies", "UserName", "ann"),
		do("PutUserPolicy", "UserName", "ann", "PolicyName", name, "PolicyDocument",
			`{"Version":"2012-10-17","Statement":[{"Sid":"IamPolicyAutopilotS3GetObject20261222","Effect":"Allow","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::photos/cat.jpg"]}]}`),
		do("ListUserPolicies", "UserName", "ann"), do("GetUserPolicy", "UserName", "ann", "PolicyName", name))
}
