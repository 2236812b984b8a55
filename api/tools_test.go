package api

import (
	"encoding/base64"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// step is one call of a tool: what it asks, and the code of the refusal that it takes for
// an answer.
type step struct {
	action string
	pairs  []string
	code   string
}

func do(action string, pairs ...string) step { return step{action, pairs, ""} }

// play makes the calls of a tool one after the other and returns the answers.
func (w *world) play(t *testing.T, c credentials, steps ...step) (answers []answer) {
	t.Helper()
	for i, s := range steps {
		a := w.call(c, s.action, s.pairs...)
		if a.code != s.code {
			t.Fatalf("call %d, %s %q: %d %s %s, want %q", i+1, s.action, s.pairs, a.status, a.code, a.message, s.code)
		}
		answers = append(answers, a)
	}
	return answers
}

// The calls below are those of Terraform's AWS provider, in its order.

func TestTerraformARole(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const name = "reports"
	made := w.play(t, w.root,
		do("CreateRole", "RoleName", name, "Path", "/", "AssumeRolePolicyDocument", trustRoot, "Description", "first", "MaxSessionDuration", "3600"),
		do("GetRole", "RoleName", name), do("ListRolePolicies", "RoleName", name), do("ListAttachedRolePolicies", "RoleName", name),
		do("PutRolePolicy", "RoleName", name, "PolicyName", "inline", "PolicyDocument", allow("s3:*", "*")), do("GetRolePolicy", "RoleName", name, "PolicyName", "inline"),
		do("AttachRolePolicy", "RoleName", name, "PolicyArn", "arn:aws:iam::aws:policy/AmazonS3FullAccess"), do("ListAttachedRolePolicies", "RoleName", name),
		do("CreateInstanceProfile", "InstanceProfileName", name, "Path", "/"), do("AddRoleToInstanceProfile", "InstanceProfileName", name, "RoleName", name), do("GetInstanceProfile", "InstanceProfileName", name))
	if trust, _ := url.PathUnescape(made[1].text("AssumeRolePolicyDocument")); trust != trustRoot {
		t.Errorf("the trust policy is read as %s", trust)
	}
	if got := made[10].text("RoleName"); got != name {
		t.Errorf("the instance profile has the role %q", got)
	}
	changed := w.play(t, w.root, do("UpdateAssumeRolePolicy", "RoleName", name, "PolicyDocument", trustRoot),
		do("UpdateRoleDescription", "RoleName", name, "Description", "second"), do("UpdateRole", "RoleName", name, "MaxSessionDuration", "7200"), do("GetRole", "RoleName", name))
	if got := changed[3]; got.text("Description") != "second" || got.text("MaxSessionDuration") != "7200" {
		t.Errorf("the changed role: %s", got.body)
	}
	gone := w.play(t, w.root,
		step{"DeleteRole", []string{"RoleName", name}, "DeleteConflict"},
		do("ListInstanceProfilesForRole", "RoleName", name), do("RemoveRoleFromInstanceProfile", "InstanceProfileName", name, "RoleName", name),
		do("ListAttachedRolePolicies", "RoleName", name), do("DetachRolePolicy", "RoleName", name, "PolicyArn", "arn:aws:iam::aws:policy/AmazonS3FullAccess"),
		do("ListRolePolicies", "RoleName", name), do("DeleteRolePolicy", "RoleName", name, "PolicyName", "inline"),
		do("DeleteRole", "RoleName", name), do("DeleteInstanceProfile", "InstanceProfileName", name),
		step{"GetRole", []string{"RoleName", name}, "NoSuchEntity"}, step{"GetInstanceProfile", []string{"InstanceProfileName", name}, "NoSuchEntity"})
	if got := gone[1].text("InstanceProfileName"); got != name {
		t.Errorf("the profiles of the role: %q", got)
	}
}

func TestTerraformAnIdentityProvider(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	thumbprint := strings.Repeat("ab", 20)
	arn := w.play(t, w.root, do("CreateOpenIDConnectProvider", "Url", "https://idp.example.com:8443/realms/a", "ClientIDList.member.1", "app", "ThumbprintList.member.1", thumbprint))[0].text("OpenIDConnectProviderArn")
	if arn != "arn:aws:iam::000000000000:oidc-provider/idp.example.com:8443/realms/a" {
		t.Errorf("the provider is %s", arn)
	}
	w.play(t, w.root, do("GetOpenIDConnectProvider", "OpenIDConnectProviderArn", arn),
		do("UpdateOpenIDConnectProviderThumbprint", "OpenIDConnectProviderArn", arn, "ThumbprintList.member.1", strings.Repeat("cd", 20)),
		do("AddClientIDToOpenIDConnectProvider", "OpenIDConnectProviderArn", arn, "ClientID", "other"),
		do("RemoveClientIDFromOpenIDConnectProvider", "OpenIDConnectProviderArn", arn, "ClientID", "app"))
	if got := w.play(t, w.root, do("GetOpenIDConnectProvider", "OpenIDConnectProviderArn", arn))[0]; !strings.Contains(got.body, "<ClientIDList><member>other</member></ClientIDList>") {
		t.Errorf("the changed provider: %s", got.body)
	}
	w.play(t, w.root, do("DeleteOpenIDConnectProvider", "OpenIDConnectProviderArn", arn), do("DeleteOpenIDConnectProvider", "OpenIDConnectProviderArn", arn),
		step{"GetOpenIDConnectProvider", []string{"OpenIDConnectProviderArn", arn}, "NoSuchEntity"})
}

func TestAnInstanceProfileHasOneRole(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.roleFor("one", home+"root", "")
	w.roleFor("two", home+"root", "")
	w.play(t, w.root,
		do("CreateInstanceProfile", "InstanceProfileName", "web", "Tags.member.1.Key", "k", "Tags.member.1.Value", "v"),
		step{"CreateInstanceProfile", []string{"InstanceProfileName", "WEB"}, "EntityAlreadyExists"},
		do("AddRoleToInstanceProfile", "InstanceProfileName", "web", "RoleName", "one"),
		step{"AddRoleToInstanceProfile", []string{"InstanceProfileName", "web", "RoleName", "two"}, "LimitExceeded"},
		step{"RemoveRoleFromInstanceProfile", []string{"InstanceProfileName", "web", "RoleName", "two"}, "NoSuchEntity"},
		step{"DeleteInstanceProfile", []string{"InstanceProfileName", "web"}, "DeleteConflict"},
		do("TagInstanceProfile", "InstanceProfileName", "web", "Tags.member.1.Key", "l", "Tags.member.1.Value", "w"),
		do("UntagInstanceProfile", "InstanceProfileName", "web", "TagKeys.member.1", "k"))
	if got := w.must(w.root, "ListInstanceProfileTags", "InstanceProfileName", "web").texts("Key"); !slices.Equal(got, []string{"l"}) {
		t.Errorf("tags %q", got)
	}
	if got := w.must(w.root, "ListInstanceProfiles").texts("InstanceProfileName"); !slices.Equal(got, []string{"web"}) {
		t.Errorf("profiles %q", got)
	}
}

func TestAWSManagedPolicies(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	arn := func(name string) string { return "arn:aws:iam::aws:policy/" + name }
	for _, b := range policy.Managed {
		if got := w.must(w.root, "GetPolicy", "PolicyArn", arn(b.Name)); got.text("Arn") != arn(b.Name) {
			t.Errorf("%s is %s", b.Name, got.body)
		}
	}
	for _, row := range []struct {
		policy  string
		allowed []string
		denied  []string
	}{
		{"AdministratorAccess", []string{"ListUsers", "CreateUser"}, []string{"settings"}},
		{"administrator", []string{"ListUsers", "CreateUser", "settings"}, nil},
		{"auditor", []string{"ListUsers", "settings"}, []string{"CreateUser"}},
		{"IAMFullAccess", []string{"ListUsers", "CreateUser"}, []string{"settings"}},
		{"IAMReadOnlyAccess", []string{"ListUsers"}, []string{"CreateUser", "settings"}},
		{"AmazonS3FullAccess", nil, []string{"ListUsers", "CreateUser", "settings"}},
		{"self-service", []string{"CreateAccessKey"}, []string{"ListUsers", "CreateUser", "settings"}},
	} {
		user := w.user("holder-of-" + row.policy)
		w.must(w.root, "AttachUserPolicy", "UserName", "holder-of-"+row.policy, "PolicyArn", arn(row.policy))
		ask := func(what string) string {
			switch what {
			case "settings":
				return w.json(user, "GET", "/v1/settings", "").code
			case "CreateUser":
				return w.call(user, what, "UserName", "made-by-"+row.policy).code
			}
			return w.call(user, what).code
		}
		for _, what := range row.allowed {
			if code := ask(what); code != "" {
				t.Errorf("%s, %s: %s", row.policy, what, code)
			}
		}
		for _, what := range row.denied {
			if code := ask(what); code != "AccessDenied" {
				t.Errorf("%s, %s: %q, want AccessDenied", row.policy, what, code)
			}
		}
	}
	w.want(w.call(w.root, "DeletePolicy", "PolicyArn", arn("IAMFullAccess")), 400, "UnmodifiableEntity")
	own := w.must(w.root, "CreatePolicy", "PolicyName", "AdministratorAccess", "PolicyDocument", allow("s3:GetObject", "*")).text("Arn")
	if own != "arn:aws:iam::000000000000:policy/AdministratorAccess" {
		t.Errorf("a policy of one's own is %s", own)
	}
	var listed []string
	for marker := ""; ; {
		pairs := []string{"MaxItems", "3"}
		if marker != "" {
			pairs = append(pairs, "Marker", marker)
		}
		page := w.must(w.root, "ListPolicies", pairs...)
		listed = append(listed, page.texts("Arn")...)
		if marker = page.text("Marker"); marker == "" {
			break
		}
	}
	if want := len(policy.Builtins) + len(policy.Managed) + 1; len(slices.Compact(slices.Sorted(slices.Values(listed)))) != want || len(listed) != want {
		t.Errorf("%d policies are listed, want %d: %q", len(listed), want, listed)
	}
	w.want(w.call(w.root, "AttachUserPolicy", "UserName", "holder-of-auditor", "PolicyArn", "backup-operators-of-site-b"), 400, "ValidationError")
}

func TestKeysUnderTheNameOfTheirUser(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"bob","secret_key":"Correct-horse-9"}`)
	w.play(t, w.root, do("UpdateAccessKey", "UserName", "bob", "AccessKeyId", "bob", "Status", "Inactive"), do("UpdateAccessKey", "UserName", "bob", "AccessKeyId", "bob", "Status", "Active"),
		do("GetAccessKeyLastUsed", "AccessKeyId", "bob"))
	bob := credentials{"bob", "Correct-horse-9", ""}
	w.want(w.call(bob, "ChangePassword", "OldPassword", "Correct-horse-9", "NewPassword", "Better-horse-10"), 403, "AccessDenied")
	w.must(w.root, "AttachUserPolicy", "UserName", "bob", "PolicyArn", "arn:aws:iam::aws:policy/IAMUserChangePassword")
	w.want(w.call(bob, "ChangePassword", "OldPassword", "wrong", "NewPassword", "Better-horse-10"), 403, "AccessDenied")
	w.must(bob, "ChangePassword", "OldPassword", "Correct-horse-9", "NewPassword", "Better-horse-10")
	w.want(w.call(bob, "GetCallerIdentity"), 403, "SignatureDoesNotMatch")
	w.must(credentials{"bob", "Better-horse-10", ""}, "GetCallerIdentity")
	w.play(t, w.root, do("DetachUserPolicy", "UserName", "bob", "PolicyArn", "arn:aws:iam::aws:policy/IAMUserChangePassword"),
		do("DeleteAccessKey", "UserName", "bob", "AccessKeyId", "bob"), do("DeleteUser", "UserName", "bob"),
		step{"DeleteAccessKey", []string{"AccessKeyId", "bob"}, "ValidationError"})
}

func TestTheRootsOwnKeys(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if got := w.must(w.root, "ListAccessKeys").texts("AccessKeyId"); !slices.Equal(got, []string{w.root.id}) {
		t.Errorf("the root's keys are %q", got)
	}
	w.want(w.call(w.root, "DeleteAccessKey", "AccessKeyId", w.root.id), 400, "UnmodifiableEntity")
	w.want(w.call(w.root, "UpdateAccessKey", "AccessKeyId", w.root.id, "Status", "Inactive"), 400, "UnmodifiableEntity")
	made := w.must(w.root, "CreateAccessKey")
	second := credentials{made.text("AccessKeyId"), made.text("SecretAccessKey"), ""}
	w.want(w.call(w.root, "CreateAccessKey"), 409, "LimitExceeded")
	w.must(second, "UpdateAccessKey", "AccessKeyId", w.root.id, "Status", "Inactive")
	w.want(w.call(w.root, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	w.want(w.call(second, "DeleteAccessKey", "AccessKeyId", second.id), 400, "UnmodifiableEntity")
	w.must(second, "DeleteAccessKey", "AccessKeyId", w.root.id)
	if got := w.must(second, "GetCallerIdentity").text("Arn"); got != "arn:aws:iam::000000000000:root" {
		t.Errorf("the new key signs as %s", got)
	}
	session := sessionOf(w.must(second, "AssumeRole"))
	w.want(w.call(session, "CreateAccessKey"), 400, "ValidationError")
	w.root = second
	w.want(w.call(w.user("admin", allow("*", "*")), "DeleteAccessKey", "AccessKeyId", second.id), 404, "NoSuchEntity")
}

func TestAnswersInJSON(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.sent = http.Header{"Accept": {"application/json"}}
	var identity struct {
		GetCallerIdentityResponse struct {
			GetCallerIdentityResult struct{ Account, Arn, UserId string }
			ResponseMetadata        struct{ RequestId string }
		}
	}
	a := w.must(w.root, "GetCallerIdentity")
	if err := json.Unmarshal([]byte(a.body), &identity); err != nil || identity.GetCallerIdentityResponse.GetCallerIdentityResult.Arn != "arn:aws:iam::000000000000:root" || identity.GetCallerIdentityResponse.ResponseMetadata.RequestId == "" {
		t.Errorf("%v: %s", err, a.body)
	}
	w.must(w.root, "CreateUser", "UserName", "bob", "Tags.member.1.Key", "k", "Tags.member.1.Value", "v")
	want := `"User":{"Arn":"arn:aws:iam::000000000000:user/bob","CreateDate":1795521600,"Path":"/","Tags":[{"Key":"k","Value":"v"}],"UserId":`
	if a := w.must(w.root, "GetUser", "UserName", "bob"); !strings.Contains(a.body, want) {
		t.Errorf("got %s\nwant %s", a.body, want)
	}
	if a := w.must(w.root, "ListGroups"); !strings.Contains(a.body, `{"Groups":[],"IsTruncated":false}`) {
		t.Errorf("an empty list: %s", a.body)
	}
	if a := w.must(w.root, "GetAccountSummary"); !strings.Contains(a.body, `"Users":1,`) {
		t.Errorf("the summary: %s", a.body)
	}
	a = w.call(w.root, "GetUser", "UserName", "nobody")
	if w.want(a, 404, "NoSuchEntity"); !strings.Contains(a.body, `"Type":"Sender"`) {
		t.Errorf("a refusal: %s", a.body)
	}
	w.sent = http.Header{"Accept": {"text/xml, application/json"}}
	if a := w.must(w.root, "GetCallerIdentity"); !strings.HasPrefix(a.body, "<?xml") {
		t.Errorf("who takes XML gets %s", a.body)
	}
}

func TestTheSimulatorsPagesHaveEveryQuestion(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ask := []string{"PolicyInputList.member.1", allow("s3:*", "*"), "MaxItems", "1",
		"ActionNames.member.1", "s3:PutObject", "ActionNames.member.2", "s3:GetObject", "ActionNames.member.3", "s3:PutObject"}
	page := w.must(w.root, "SimulateCustomPolicy", ask...)
	got := page.text("EvalActionName")
	for page.text("IsTruncated") == "true" {
		page = w.must(w.root, "SimulateCustomPolicy", append(ask, "Marker", page.text("Marker"))...)
		got += " " + page.text("EvalActionName")
	}
	if got != "s3:PutObject s3:GetObject s3:PutObject" {
		t.Error(got)
	}
}

func TestTheSimulatorSaysWhereAndWhy(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	document := "{\"Version\":\"2012-10-17\",\n \"Statement\":[{\"Effect\":\"Allow\",\"Action\":\"s3:GetObject\",\n  \"Resource\":\"arn:aws:s3:::a/}*\"}]}"
	ask := func(pairs ...string) answer {
		return w.must(w.root, "SimulateCustomPolicy", append([]string{"PolicyInputList.member.1", document, "ActionNames.member.1", "s3:GetObject", "ResourceArns.member.1", "arn:aws:s3:::a/}x"}, pairs...)...)
	}
	got := ask("PermissionsBoundaryPolicyInputList.member.1", allow("s3:PutObject", "*"))
	for element, want := range map[string]string{
		"EvalDecision": "implicitDeny", "EvalResourceDecision": "implicitDeny", "AllowedByPermissionsBoundary": "false",
	} {
		if text := got.text(element); text != want {
			t.Errorf("%s is %q, want %q", element, text, want)
		}
	}
	got = ask("PermissionsBoundaryPolicyInputList.member.1", allow("s3:GetObject", "*"), "ResourceArns.member.1", "arn:aws:s3:::other/x")
	if got.text("EvalDecision") != "implicitDeny" || got.text("AllowedByPermissionsBoundary") != "true" {
		t.Errorf("the boundary allows what the policy does not: %s", got.body)
	}
	got = ask()
	const position = "<StartPosition><Line>2</Line><Column>15</Column></StartPosition><EndPosition><Line>3</Line><Column>33</Column></EndPosition>"
	if got.text("EvalDecision") != "allowed" || strings.Count(got.body, position) != 2 {
		t.Errorf("got %s\nwant twice %s", got.body, position)
	}
	if !strings.Contains(got.body, "<EvalDecisionDetails></EvalDecisionDetails>") || strings.Contains(got.body, "OrganizationsDecisionDetail") {
		t.Errorf("within one account, the details are there and empty: %s", got.body)
	}
	foreign := ask("ResourceOwner", "arn:aws:iam::111111111111:root")
	const details = "<entry><key>IAM Policy</key><value>allowed</value></entry><entry><key>Resource Policy</key><value>implicitDeny</value></entry>"
	if !strings.Contains(foreign.body, "<EvalDecisionDetails>"+details+"</EvalDecisionDetails>") {
		t.Errorf("want what each account decides: %s", foreign.body)
	}
	if all := ask("ResourceArns.member.1", "*"); strings.Contains(all.body, "EvalDecisionDetails") {
		t.Errorf("for all resources there are no details: %s", all.body)
	}
	if foreign.text("EvalDecision") == "allowed" {
		t.Errorf("a bucket of another account, whose policy says nothing: %s", foreign.body)
	}
	w.want(w.call(w.root, "SimulateCustomPolicy", "PolicyInputList.member.1", document, "ActionNames.member.1", "s3:Get*"), 400, "InvalidInput")
}

// TestALastUseNamesItsService has keys that signed for each kind of server. Scripts end keys by the time, of which the store keeps
// the day: no time is before the use, or before the key was made.
func TestALastUseNamesItsService(t *testing.T) {
	t.Parallel()
	var used []iam.Use
	w := newWorldAs(t, call.Config{Used: func(u []iam.Use) { used = append(used, u...) }})
	w.must(w.root, "CreateUser", "UserName", "alice")
	forIAM, forSTS := w.key("alice"), w.key("alice")
	w.must(w.root, "CreateUser", "UserName", "bob")
	forS3, never := w.key("bob"), w.key("bob")
	used = nil
	w.call(forIAM, "GetUser")
	w.must(forSTS, "GetCallerIdentity")
	used = append(used, iam.Use{Key: iam.AccessKeyID(forS3.id), Time: iam.At(w.now())}) // as a sidecar says it
	w.propose(iam.RecordLastUsed{Uses: used})
	today := w.now().UTC().Format(time.DateOnly)
	now := today + "T23:59:59Z"
	for _, row := range []struct {
		name                  string
		key                   credentials
		service, region, date string
	}{
		{"IAM", forIAM, "iam", "us-east-1", now},
		{"STS", forSTS, "sts", "us-east-1", now},
		{"an S3 server", forS3, "s3", "us-east-1", now},
		{"nothing", never, "N/A", "N/A", ""},
	} {
		a := w.must(w.root, "GetAccessKeyLastUsed", "AccessKeyId", row.key.id)
		if got := a.text("ServiceName"); got != row.service || a.text("Region") != row.region || a.text("LastUsedDate") != row.date {
			t.Errorf("a key that signed for %s: %s", row.name, a.body)
		}
	}
	w.pass(72 * time.Hour)
	if got := w.must(w.root, "GetAccessKeyLastUsed", "AccessKeyId", forIAM.id).text("LastUsedDate"); got != now {
		t.Errorf("three days after a use at %s, the last use is %s", now, got)
	}
	if a := w.json(w.root, "GET", "/v1/users/alice/access-keys", ""); strings.Count(a.body, `"last_used":"`+today+`"`) != 2 {
		t.Errorf("after a use at %s, the keys are %s", now, a.body)
	}
}

// TestTheAccountSummary has every key of AWS's SummaryMap (API reference, GetAccountSummary).
func TestTheAccountSummary(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateUser", "UserName", "alice")
	w.must(w.root, "CreateUser", "UserName", "bob")
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.roleFor("deploy", arnOf+"bob", "")
	w.must(w.root, "CreateInstanceProfile", "InstanceProfileName", "host")
	w.must(w.root, "CreatePolicy", "PolicyName", "reports", "PolicyDocument", allow("s3:GetObject", "*"))
	w.must(w.root, "CreatePolicyVersion", "PolicyArn", "arn:aws:iam::"+string(account)+":policy/reports", "PolicyDocument", allow("s3:*", "*"))
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"keys_per_user":3,"groups_per_user":20,"attached_policies":15,"policy_size":6144}`)
	a := w.must(w.root, "GetAccountSummary")
	got := map[string]string{}
	for n, key := range a.texts("key") {
		got[key] = a.texts("value")[n]
	}
	none := fmt.Sprint(unlimited)
	want := map[string]string{
		"Users": "2", "Groups": "1", "Roles": "1", "Policies": "1", "PolicyVersionsInUse": "2", "InstanceProfiles": "1", "Providers": "0",
		"UsersQuota": none, "GroupsQuota": none, "RolesQuota": none, "PoliciesQuota": none, "PolicyVersionsInUseQuota": none, "InstanceProfilesQuota": "5000",
		"AccessKeysPerUserQuota": "3", "GroupsPerUserQuota": "20", "VersionsPerPolicyQuota": "5", "AssumeRolePolicySizeQuota": "2048",
		"AttachedPoliciesPerUserQuota": "15", "AttachedPoliciesPerGroupQuota": "15", "AttachedPoliciesPerRoleQuota": "15",
		"UserPolicySizeQuota": "6144", "GroupPolicySizeQuota": "6144", "RolePolicySizeQuota": "6144", "PolicySizeQuota": "6144",
		"AccountAccessKeysPresent": "1", "AccountPasswordPresent": "0", "AccountMFAEnabled": "0", "AccountSigningCertificatesPresent": "0",
		"MFADevices": "0", "MFADevicesInUse": "0", "ServerCertificates": "0", "ServerCertificatesQuota": "0", "SigningCertificatesPerUserQuota": "0",
		"GlobalEndpointTokenVersion": "2",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestTheCredentialReport(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"bob","secret_key":"Correct-horse-9"}`)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"keys_per_user":3}`)
	for range 3 {
		w.key("bob")
	}
	content, err := base64.StdEncoding.DecodeString(w.must(w.root, "GetCredentialReport").text("Content"))
	if err != nil {
		t.Fatal(err)
	}
	lines, err := csv.NewReader(strings.NewReader(string(content))).ReadAll()
	if err != nil || len(lines) != 3 {
		t.Fatalf("%v: %q", err, lines)
	}
	field := func(line int, name string) string { return lines[line][slices.Index(lines[0], name)] }
	const at = "2026-11-24T12:00:00+00:00"
	for _, row := range []struct {
		line       int
		name, want string
	}{
		{1, "user", "<root_account>"}, {1, "password_enabled", "not_supported"}, {1, "access_key_1_active", "true"}, {1, "access_key_2_active", "false"},
		{2, "user_creation_time", at}, {2, "password_enabled", "true"}, {2, "password_last_used", "no_information"}, {2, "password_last_changed", at},
		{2, "access_key_2_last_rotated", at}, {2, "access_key_2_last_used_date", "N/A"}, {2, "additional_credentials_info", "1 more access keys, which ListAccessKeys shows"},
	} {
		if got := field(row.line, row.name); got != row.want {
			t.Errorf("line %d, %s: %q, want %q", row.line, row.name, got, row.want)
		}
	}
}

func TestTagsAsAWSTakesThem(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	long := strings.Repeat("é", 256)
	w.must(w.root, "CreateUser", "UserName", "bob", "Tags.member.1.Key", strings.Repeat("ü", 128), "Tags.member.1.Value", long)
	w.want(w.call(w.root, "TagUser", "UserName", "bob", "Tags.member.1.Key", "AWS:team", "Tags.member.1.Value", "v"), 400, "InvalidInput")
	bob := w.key("bob")
	role := w.roleFor("role", arnOf+"bob", "")
	ask := func(pairs ...string) answer {
		return w.call(bob, "AssumeRole", append([]string{"RoleArn", role, "RoleSessionName", "session"}, pairs...)...)
	}
	w.want(ask("Tags.member.1.Key", "Team", "Tags.member.1.Value", "a", "Tags.member.2.Key", "team", "Tags.member.2.Value", "b"), 400, "InvalidParameterValue")
	w.want(ask("Tags.member.1.Key", "aws:team", "Tags.member.1.Value", "a"), 400, "InvalidParameterValue")
}

func TestTheBoundaryIsAConditionOfItsActionsAlone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	bound := w.must(w.root, "CreatePolicy", "PolicyName", "bound", "PolicyDocument", allow("s3:*", "*")).text("Arn")
	w.must(w.root, "CreateUser", "UserName", "bounded", "PermissionsBoundary", bound)
	only := strings.Replace(allow("iam:*", "*"), `"Resource"`, `"Condition":{"StringEquals":{"iam:PermissionsBoundary":"`+bound+`"}},"Resource"`, 1)
	admin := w.user("admin", only)
	w.must(admin, "PutUserPolicy", "UserName", "bounded", "PolicyName", "p", "PolicyDocument", allow("s3:*", "*"))
	w.want(w.call(admin, "GetUser", "UserName", "bounded"), 403, "AccessDenied")
	w.want(w.call(admin, "CreateAccessKey", "UserName", "bounded"), 403, "AccessDenied")
}

func TestUsesAtIAMAndSTSAreTold(t *testing.T) {
	t.Parallel()
	var used []iam.Use
	w := newWorldAs(t, call.Config{Used: func(u []iam.Use) { used = append(used, u...) }})
	alice := w.user("alice")
	used = nil
	w.must(alice, "GetCallerIdentity")
	if want := []iam.Use{{Key: iam.AccessKeyID(alice.id), Time: iam.At(w.now()), API: "sts"}}; !slices.Equal(used, want) {
		t.Errorf("told %v, want %v", used, want)
	}
	w.call(credentials{alice.id, "wrong", ""}, "GetCallerIdentity")
	if len(used) != 1 {
		t.Errorf("a wrong signature is no use: %v", used)
	}
}

// TestListsHaveTheOrderOfAWS holds what scripts rely on: they delete the last version of a policy (AWS CLI reference, the example of
// list-policy-versions), and the first access key.
func TestListsHaveTheOrderOfAWS(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	arn := w.must(w.root, "CreatePolicy", "PolicyName", "reports", "PolicyDocument", allow("s3:GetObject", "*")).text("Arn")
	for range 2 {
		w.must(w.root, "CreatePolicyVersion", "PolicyArn", arn, "PolicyDocument", allow("s3:PutObject", "*"), "SetAsDefault", "true")
	}
	if got := w.pages("ListPolicyVersions", "VersionId", "PolicyArn", arn, "MaxItems", "2"); !slices.Equal(got, []string{"v3", "v2", "v1"}) {
		t.Errorf("versions %q, want the newest first", got)
	}
	w.must(w.root, "CreateUser", "UserName", "alice")
	var made []string
	for range 2 {
		made = append(made, w.key("alice").id)
		w.pass(time.Second)
	}
	if got := w.must(w.root, "ListAccessKeys", "UserName", "alice").texts("AccessKeyId"); !slices.Equal(got, made) {
		t.Errorf("access keys %q, want the oldest first: %q", got, made)
	}
}

// TestDefaultsThatSDKsLeaveOut has calls without a parameter for which AWS documents what holds then (API references of IAM, UpdateRole,
// and of STS, GetFederationToken).
func TestDefaultsThatSDKsLeaveOut(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateRole", "RoleName", "backup", "AssumeRolePolicyDocument", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"sts:AssumeRole"}]}`, "MaxSessionDuration", "7200")
	w.must(w.root, "UpdateRole", "RoleName", "backup", "Description", "nightly")
	if got := w.must(w.root, "GetRole", "RoleName", "backup").text("MaxSessionDuration"); got != "3600" {
		t.Errorf("UpdateRole without MaxSessionDuration leaves %s s, want the default of one hour", got)
	}
	if got := w.must(w.user("ann", allow("sts:*", "*")), "GetFederationToken", "Name", "guest").text("PackedPolicySize"); got != "0" {
		t.Errorf("PackedPolicySize is %q", got)
	}
	for _, marker := range []string{"garbage", "YWxpY2U", "_"} {
		w.want(w.call(w.root, "ListUsers", "Marker", marker), 400, "ValidationError")
	}
}

// TestTheSimulatorNamesOrganizations has an account whose service control policy allows S3 alone (IAM API reference,
// OrganizationsDecisionDetail).
func TestTheSimulatorNamesOrganizations(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	mia := w.tenant("mia", allow("*", "*"))
	arn := w.must(mia, "GetUser").text("Arn")
	ask := func(action string) answer {
		return w.must(mia, "SimulatePrincipalPolicy", "PolicySourceArn", arn, "ActionNames.member.1", action, "ResourceArns.member.1", "arn:aws:s3:::a/x")
	}
	if a := ask("s3:GetObject"); strings.Contains(a.body, "OrganizationsDecisionDetail") {
		t.Errorf("without a service control policy: %s", a.body)
	}
	w.mustJSON(w.root, "PATCH", "/v1/accounts/"+string(iam.ARN(arn).Account()), `{"service_control_policies":[`+quote(allow("iam:*", "*"))+`]}`)
	if a := ask("s3:GetObject"); a.text("AllowedByOrganizations") != "false" || a.text("EvalDecision") == "allowed" || strings.Contains(a.body, "EvalDecisionDetails") {
		t.Errorf("the service control policy does not allow it: %s", a.body)
	}
}
