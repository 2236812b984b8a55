package api

const (
	spareRoleARN   = "arn:aws:iam::000000000000:role/target-spare"
	sparePolicyARN = "arn:aws:iam::000000000000:policy/target-spare"
)

// isolationSamples are the sample requests of TestEveryRouteIsolatesTenants, with the placeholders of [recordNames]. A route needs an
// entry only if its row in a permission matrix, or its bare pattern, does not succeed. The target is a path, a query, both or empty.
var isolationSamples = map[string]struct{ target, body string }{
	"AddRoleToInstanceProfile":      {"?InstanceProfileName=target-spare&RoleName=target", ""},
	"AssumeRole":                    {"?RoleArn=" + targetRole + "&RoleSessionName=s1", ""},
	"AssumeRoleWithLDAPIdentity":    {"?LDAPUsername=lea&LDAPPassword=lea&ConfigName=000000000000", ""},
	"AssumeRoleWithSAML":            {"?RoleArn=" + targetRole + "&PrincipalArn=arn:aws:iam::000000000000:saml-provider/target&SAMLAssertion=none", ""},
	"AssumeRoleWithWebIdentity":     {"?RoleArn=" + spareRoleARN + "&RoleSessionName=s1&WebIdentityToken=WEBTOKEN", ""},
	"ChangePassword":                {"?OldPassword=Battery-Staple&NewPassword=Correct-Horse-7", ""},
	"DeleteAccountAlias":            {"?AccountAlias=target", ""},
	"DeleteGroup":                   {"?GroupName=target-spare", ""},
	"DeleteInstanceProfile":         {"?InstanceProfileName=target-spare", ""},
	"DeletePolicy":                  {"?PolicyArn=" + sparePolicyARN, ""},
	"DeletePolicyVersion":           {"?PolicyArn=" + targetPolicy + "&VersionId=v2", ""},
	"DeleteRole":                    {"?RoleName=target-spare", ""},
	"DeleteUser":                    {"?UserName=target-spare", ""},
	"GetServiceLastAccessedDetails": {"?JobId=REPORT", ""},

	"DELETE /v1/users/{name}":                {"?cascade=true", ""},
	"DELETE /v1/groups/{name}":               {"?cascade=true", ""},
	"GET /v1/groups/{name}/sso-mappings":     {"/v1/groups/target-mapped/sso-mappings", ""},
	"POST /v1/groups/{name}/map":             {"", `{"provider":"idp.example.com","value":"staff","role":"target"}`},
	"POST /v1/groups/{name}/unmap":           {"/v1/groups/target-mapped/unmap", `{"provider":"idp.example.com","value":"target"}`},
	"DELETE /v1/roles/{name}":                {"/v1/roles/target-spare?cascade=true", ""},
	"DELETE /v1/policies/{name}":             {"/v1/policies/target-spare", ""},
	"POST /v1/access-keys/{key}/quarantine":  {"/v1/access-keys/AKIAIOSFODNN7EXAMPLE/quarantine", "{}"},
	"GET /v1/search":                         {"?search=target", ""},
	"GET /v1/service-accounts":               {"?all=true", ""},
	"GET /v1/service-accounts/{key}":         {"/v1/service-accounts/SERVICEACCOUNT", ""},
	"PATCH /v1/service-accounts/{key}":       {"/v1/service-accounts/SERVICEACCOUNT", `{"status":"Inactive"}`},
	"POST /v1/service-accounts/{key}/rotate": {"/v1/service-accounts/SERVICEACCOUNT/rotate", ""},
	"DELETE /v1/service-accounts/{key}":      {"/v1/service-accounts/SERVICEACCOUNT", ""},
	"POST /v1/links":                         {"", `{"resource":"s3://photos/x","seconds":3600}`},
	"DELETE /v1/links/{key}":                 {"/v1/links/LINK", ""},
	"DELETE /v1/sessions/{key}":              {"/v1/sessions/SESSION", ""},
	"GET /v1/caller/access":                  {"?resource=s3://photos", ""},
	"POST /v1/caller/explain":                {"", `{"action":"s3:GetObject","resource":"s3://photos/x"}`},
	"POST /v1/explain":                       {"", `{"user":"target","action":"s3:GetObject","resource":"s3://photos/x"}`},
	"POST /v1/refused-requests/drafts":       {"", `{"ids":["DENIAL"]}`},
	"POST /v1/import":                        {"", `{"format":"doorward/1","adopt":["*"],"users":[{"name":"target-spare","groups":["target"]}]}`},
	"POST /v1/access-requests":               {"", `{"resource":"s3://photos","access":["write"]}`},
	"GET /v1/access-requests/{id}":           {"/v1/access-requests/REQUEST", ""},
	"POST /v1/access-requests/{id}/approve":  {"/v1/access-requests/REQUEST/approve", "{}"},
	"POST /v1/access-requests/{id}/deny":     {"/v1/access-requests/REQUEST/deny", "{}"},
	"DELETE /v1/access-requests/{id}":        {"/v1/access-requests/REQUEST", ""},
	"POST /v1/undo":                          {"", `{"changes":["CHANGE"]}`},
	"POST /v1/history/forget":                {"", `{"of":"user/gone"}`},
	"POST /v1/replay":                        {"", `{"changes":[{"action":"DetachUserPolicy","parameters":{"UserName":"target","PolicyArn":"` + targetPolicy + `"}}]}`},

	"DELETE /v1/users/{name}/scim-matches/{provisioned}": {"/v1/users/target-matched/scim-matches/target-sso", ""},

	"MinIO DELETE remove-canned-policy":    {"?name=target-spare", ""},
	"MinIO POST idp/builtin/policy/attach": {"", `{"policies":["target-spare"],"user":"target"}`},
	"MinIO PUT set-user-or-group-policy":   {"?userOrGroup=target&isGroup=true&policyName=target-spare", ""},

	"SCIM GET /ResourceTypes/{id}": {"/ResourceTypes/User", ""},
	"SCIM GET /Schemas/{id}":       {"/Schemas/urn:ietf:params:scim:schemas:core:2.0:User", ""},
	"SCIM POST /Users":             {"", `{"userName":"sam","externalId":"sam"}`},
	"SCIM PUT /Users/{id}":         {"", `{"userName":"target-sso","externalId":"sam"}`},
	"SCIM PATCH /Users/{id}":       {"", `{"Operations":[{"op":"replace","path":"active","value":false}]}`},
	"SCIM POST /Groups":            {"", `{"displayName":"guests","members":["SCIMUSER"]}`},
	"SCIM PUT /Groups/{id}":        {"", `{"displayName":"guests","members":["SCIMUSER"]}`},
	"SCIM PATCH /Groups/{id}":      {"", `{"Operations":[{"op":"add","path":"members","value":["SCIMUSER"]}]}`},
}

// failingSamples are the routes whose handler rejects the sample request, each with the error code. The responses of the two stores
// are compared all the same.
var failingSamples = map[string]string{
	// The store does not have these features of AWS.
	"AssumeRoleWithSAML":       "InvalidAction",
	"DeleteLoginProfile":       "NoSuchEntity",
	"GetAccountPasswordPolicy": "NoSuchEntity",
	"GetLoginProfile":          "NoSuchEntity",

	// Only the operator allows providers, and enables sign-in to the console, which these stores do not have.
	"POST /v1/identity-providers/{provider}/allow":  "AccessDenied",
	"PUT /v1/identity-providers/{provider}/sign-in": "AccessDenied",
	"POST /v1/identity-providers/{provider}/test":   "InvalidInput",
	"POST /v1/groups/{name}/map":                    "InvalidInput",
	"POST /v1/sign-in/start":                        "InvalidInput",
	"POST /v1/sign-in/finish":                       "InvalidInput",

	// An audit log cannot be reset. TestAnAccountsLogHasWhatConcernedIt tests this route.
	"GET /v1/account/audit": "NotFound",
}

// knownDisclosures are the routes whose response may show that a name in the request exists in another account, but no other name.
// Each entry applies only to the requests that have the given text.
var knownDisclosures = map[string]string{
	// Bucket names and access key IDs, which can be user names, are unique in the store.
	"S3 CreateBucket":           "/bucket-" + otherAccount,
	"PATCH /v1/users/{name}":    `"new_name"`,
	"POST /v1/service-accounts": `"access_key_id"`,
}
