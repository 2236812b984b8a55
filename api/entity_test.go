package api

import "testing"

// TestCreateSucceedsDespiteConcurrentDelete has somebody delete what was created before its
// creator is answered. An error would say that nothing was created.
func TestCreateSucceedsDespiteConcurrentDelete(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	document := allow("s3:*", "*")
	arn := w.must(w.root, "CreatePolicy", "PolicyName", "versions", "PolicyDocument", document).text("Arn")
	for _, row := range []struct{ create, delete []string }{
		{[]string{"CreateUser", "UserName", "x"}, []string{"DeleteUser", "UserName", "x"}},
		{[]string{"CreateGroup", "GroupName", "x"}, []string{"DeleteGroup", "GroupName", "x"}},
		{[]string{"CreateRole", "RoleName", "x", "AssumeRolePolicyDocument", trustIn("*")}, []string{"DeleteRole", "RoleName", "x"}},
		{[]string{"CreateInstanceProfile", "InstanceProfileName", "x"}, []string{"DeleteInstanceProfile", "InstanceProfileName", "x"}},
		{[]string{"CreatePolicy", "PolicyName", "x", "PolicyDocument", document}, []string{"DeletePolicy", "PolicyArn", "arn:aws:iam::000000000000:policy/x"}},
		{[]string{"CreatePolicyVersion", "PolicyArn", arn, "PolicyDocument", document}, []string{"DeletePolicyVersion", "PolicyArn", arn, "VersionId", "v2"}},
	} {
		w.store.then = func() { w.must(w.root, row.delete[0], row.delete[1:]...) }
		w.must(w.root, row.create[0], row.create[1:]...)
	}
	w.store.then = func() { w.must(w.root, "DeleteUser", "UserName", "x") }
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"x"}`)
}
