package api

import (
	"testing"
)

// userWithServiceAccount creates a user that has nothing else, and returns the key of the service account.
func (w *world) userWithServiceAccount(name string) credentials {
	owner := w.user(name)
	created := w.mustJSON(owner, "POST", "/v1/service-accounts", `{}`)
	w.must(w.root, "DeleteAccessKey", "UserName", name, "AccessKeyId", owner.id)
	return credentials{created["access_key_id"].(string), created["secret_access_key"].(string), ""}
}

func TestDeleteUserDeletesServiceAccountsUnlessAPolicyDeniesIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key := w.userWithServiceAccount("app")
	restricted := w.user("restricted", allow("*", "*"), deny("doorward:DeleteServiceAccount", "*"))
	w.want(w.call(restricted, "DeleteUser", "UserName", "app"), 403, "AccessDenied")
	w.want(w.json(w.root, "DELETE", "/v1/users/app", ""), 409, "DeleteConflict")
	w.must(key, "GetCallerIdentity")

	w.must(w.user("vault", allow("iam:DeleteUser", "*")), "DeleteUser", "UserName", "app")
	w.want(w.call(key, "GetCallerIdentity"), 403, "InvalidClientTokenId")
}

func TestDeleteUserDeletesNothingThatIAMLists(t *testing.T) {
	t.Parallel()
	const readonly = "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"
	w := newWorld(t)
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	for name, add := range map[string]step{
		"key":              do("CreateAccessKey"),
		"policy":           do("AttachUserPolicy", "PolicyArn", readonly),
		"temporary-policy": do("AttachUserPolicy", "PolicyArn", readonly, "Expires", "2027-06-01T00:00:00Z"),
		"inline-policy":    do("PutUserPolicy", "PolicyName", "p", "PolicyDocument", allow("s3:*", "*")),
		"group":            do("AddUserToGroup", "GroupName", "staff"),
		"temporary-group":  do("AddUserToGroup", "GroupName", "staff", "Expires", "2027-06-01T00:00:00Z"),
	} {
		key := w.userWithServiceAccount(name)
		w.must(w.root, add.action, append(add.pairs, "UserName", name)...)
		w.want(w.call(w.root, "DeleteUser", "UserName", name), 409, "DeleteConflict")
		w.must(key, "GetCallerIdentity")
	}
}
