package api

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/internal/tier"
)

// v1Row is a call of /v1 that needs one permission: how to make it, and the resource
// that it is about.
type v1Row struct {
	method, path, body   string
	permission, resource string
}

// v1Matrix has a path, a body and a resource for each call of the contract that needs a permission.
var v1Matrix = matrixOf(map[string][3]string{
	"GET /v1/users":                            {"/v1/users", "", "*"},
	"POST /v1/users":                           {"/v1/users", `{"name":"fresh"}`, "arn:aws:iam::000000000000:user/fresh"},
	"GET /v1/users/{name}":                     {"/v1/users/target", "", targetUser},
	"PATCH /v1/users/{name}":                   {"/v1/users/target", `{"status":"Active"}`, targetUser},
	"DELETE /v1/users/{name}":                  {"/v1/users/target", "", targetUser},
	"GET /v1/users/{name}/permissions":         {"/v1/users/target/permissions", "", targetUser},
	"GET /v1/roles/{name}/permissions":         {"/v1/roles/target/permissions", "", targetRole},
	"GET /v1/users/{name}/buckets":             {"/v1/users/target/buckets", "", targetUser},
	"GET /v1/roles/{name}/buckets":             {"/v1/roles/target/buckets", "", targetRole},
	"GET /v1/groups/{name}/buckets":            {"/v1/groups/target/buckets", "", targetGroup},
	"POST /v1/grants":                          {"/v1/grants", `{"user":"target","bucket":"photos","access":["read"]}`, targetUser},
	"DELETE /v1/grants":                        {"/v1/grants?user=target&bucket=photos", "", targetUser},
	"PUT /v1/users/{name}/secret-key":          {"/v1/users/target/secret-key", `{"secret_key":"Battery-Staple"}`, targetUser},
	"DELETE /v1/users/{name}/secret-key":       {"/v1/users/target/secret-key", "", targetUser},
	"GET /v1/users/{name}/access-keys":         {"/v1/users/target/access-keys", "", targetUser},
	"POST /v1/users/{name}/access-keys":        {"/v1/users/target/access-keys", `{}`, targetUser},
	"PATCH /v1/users/{name}/access-keys/{key}": {"/v1/users/target/access-keys/AKIAIOSFODNN7EXAMPLE", `{"status":"Active"}`, targetUser},
	"DELETE /v1/access-keys/{key}":             {"/v1/access-keys/AKIAIOSFODNN7EXAMPLE?UserName=target", "", targetUser},
	"GET /v1/sessions":                         {"/v1/sessions?user=target", "", targetUser},
	"DELETE /v1/sessions/{key}":                {"/v1/sessions/ASIANOSUCHSESSION000", "", "*"},
	"POST /v1/sessions/revoke":                 {"/v1/sessions/revoke", `{"user":"target"}`, targetUser},
	"GET /v1/buckets":                          {"/v1/buckets", "", "*"},
	"GET /v1/buckets/{name}":                   {"/v1/buckets/photos", "", "arn:aws:s3:::photos"},
	"PUT /v1/buckets/{name}":                   {"/v1/buckets/photos", `{"account":"000000000000"}`, "arn:aws:s3:::photos"},
	"PUT /v1/buckets/{name}/limits":            {"/v1/buckets/photos/limits", `{"requests_per_second":5}`, "arn:aws:s3:::photos"},
	"PUT /v1/buckets/{name}/read-logging":      {"/v1/buckets/photos/read-logging", `{"enabled":false}`, "arn:aws:s3:::photos"},
	"PUT /v1/users/{name}/limits":              {"/v1/users/target/limits", `{"requests_per_second":5}`, targetUser},
	"DELETE /v1/shared-buckets":                {"/v1/shared-buckets", "", "*"},
	"GET /v1/backends":                         {"/v1/backends", "", "*"},
	"POST /v1/backends":                        {"/v1/backends", `{"name":"ceph"}`, "*"},
	"DELETE /v1/backends/{name}":               {"/v1/backends/ceph", "", "*"},
	"PUT /v1/buckets/{name}/placement":         {"/v1/buckets/photos/placement", `{"frozen":true}`, "arn:aws:s3:::photos"},
	"GET /v1/buckets/{name}/location":          {"/v1/buckets/photos/location", "", "arn:aws:s3:::photos"},
	"GET /v1/buckets/{name}/comparison":        {"/v1/buckets/photos/comparison?backend=ceph", "", "arn:aws:s3:::photos"},
	"POST /v1/buckets/{name}/preparation":      {"/v1/buckets/photos/preparation", `{"backend":"ceph"}`, "arn:aws:s3:::photos"},
	"GET /v1/audit":                            {"/v1/audit", "", "*"},
	"POST /v1/import":                          {"/v1/import", `{}`, "*"},
	"GET /v1/export":                           {"/v1/export", "", "*"},
	"POST /v1/explain":                         {"/v1/explain", `{"user":"target","action":"s3:GetObject","resource":"*"}`, targetUser},
	"POST /v1/policies/check":                  {"/v1/policies/check", `{"document":"{}"}`, "*"},
	"GET /v1/policies":                         {"/v1/policies", "", "*"},
	"POST /v1/access-keys/{key}/quarantine":    {"/v1/access-keys/AKIANOSUCH/quarantine", `{}`, "*"},
	"GET /v1/access-keys":                      {"/v1/access-keys", "", "*"},
	"GET /v1/groups":                           {"/v1/groups", "", "*"},
	"GET /v1/roles":                            {"/v1/roles", "", "*"},
	"DELETE /v1/groups/{name}":                 {"/v1/groups/target", "", targetGroup},
	"DELETE /v1/policies/{name}":               {"/v1/policies/target", "", targetPolicy},
	"DELETE /v1/roles/{name}":                  {"/v1/roles/target", "", targetRole},
	"DELETE /v1/groups/{name}/members":         {"/v1/groups/target/members", "", targetGroup},
	"GET /v1/groups/{name}/sso-mappings":       {"/v1/groups/target/sso-mappings", "", targetGroup},
	"POST /v1/groups/{name}/map":               {"/v1/groups/target/map", `{"role":"a valid role needs a second permission"}`, targetGroup},
	"POST /v1/groups/{name}/unmap":             {"/v1/groups/target/unmap", `{"provider":"idp.example.com","value":"target"}`, targetGroup},
	"POST /v1/policies/detach":                 {"/v1/policies/detach", `{"policy":"arn:aws:iam::000000000000:policy/div/target"}`, targetPolicy},
	"GET /v1/access":                           {"/v1/access?resource=photos", "", "*"},
	"POST /v1/scim/token":                      {"/v1/scim/token", "", "*"},
	"GET /v1/scim":                             {"/v1/scim", "", "*"},
	"DELETE /v1/scim/token":                    {"/v1/scim/token", "", "*"},
	"GET /v1/approvers":                        {"/v1/approvers", "", "*"},
	"PUT /v1/approvers":                        {"/v1/approvers", `{"bucket":"photos","users":["target"]}`, "*"},
	"GET /v1/past-access":                      {"/v1/past-access?resource=photos&since=2026-11-24T12:00:00Z", "", "*"},
	"GET /v1/access-review":                    {"/v1/access-review", "", "*"},
	"GET /v1/settings":                         {"/v1/settings", "", "*"},
	"PATCH /v1/settings":                       {"/v1/settings", `{"min_session":900}`, "*"},
	"GET /v1/sidecars":                         {"/v1/sidecars", "", "*"},
	"GET /v1/unused-access":                    {"/v1/unused-access", "", "*"},
	"GET /v1/users/{name}/suggested-policy":    {"/v1/users/target/suggested-policy", "", targetUser},
	"GET /v1/roles/{name}/suggested-policy":    {"/v1/roles/target/suggested-policy", "", targetRole},
	"POST /v1/replay":                          {"/v1/replay", `{"changes":[]}`, "*"},
	"GET /v1/account/audit":                    {"/v1/account/audit", "", "*"},
	"POST /v1/refused-requests/drafts":         {"/v1/refused-requests/drafts", `{"ids":["0"]}`, "*"},
	"GET /v1/refused-requests":                 {"/v1/refused-requests", "", "*"},
	"GET /v1/access-log":                       {"/v1/access-log", "", "*"},
	"GET /v1/usage":                            {"/v1/usage", "", "*"},
	"GET /v1/health":                           {"/v1/health", "", "*"},
	"GET /v1/cluster":                          {"/v1/cluster", "", "*"},
	"POST /v1/cluster/tokens":                  {"/v1/cluster/tokens", `{"kind":"sidecar"}`, "*"},
	"GET /v1/cluster/tokens":                   {"/v1/cluster/tokens", "", "*"},
	"DELETE /v1/cluster/tokens/{id}":           {"/v1/cluster/tokens/none", "", "*"},
	"POST /v1/cluster/members/{id}/promote":    {"/v1/cluster/members/none/promote", `{}`, "*"},
	"POST /v1/cluster/members/{id}/remove":     {"/v1/cluster/members/none/remove", `{}`, "*"},
	"POST /v1/cluster/transfer":                {"/v1/cluster/transfer", `{}`, "*"},
	"GET /v1/cluster/snapshot":                 {"/v1/cluster/snapshot", "", "*"},
	"POST /v1/history/forget":                  {"/v1/history/forget", `{"of":"user/nobody"}`, "*"},
	"POST /v1/cluster/restore":                 {"/v1/cluster/restore", `{}`, "*"},
	"DELETE /v1/cluster/recovery":              {"/v1/cluster/recovery", "", "*"},
	"POST /v1/cluster/keep":                    {"/v1/cluster/keep", "", "*"},
	"POST /v1/cluster/backups":                 {"/v1/cluster/backups", "", "*"},
	"POST /v1/cluster/gossip/rotate":           {"/v1/cluster/gossip/rotate", `{}`, "*"},
	"POST /v1/cluster/rotate":                  {"/v1/cluster/rotate", `{}`, "*"},
	"GET /v1/cluster/authorities":              {"/v1/cluster/authorities", "", "*"},
	"POST /v1/cluster/authorities/stage":       {"/v1/cluster/authorities/stage", `{}`, "*"},
	"POST /v1/cluster/authorities/use":         {"/v1/cluster/authorities/use", `{}`, "*"},
	"POST /v1/cluster/authorities/drop":        {"/v1/cluster/authorities/drop", `{}`, "*"},
	"POST /v1/accounts":                        {"/v1/accounts", `{"name":"fresh"}`, "*"},
	"GET /v1/accounts":                         {"/v1/accounts", "", "*"},
	"GET /v1/accounts/{account}":               {"/v1/accounts/000000000000", "", firstAccount},
	"PATCH /v1/accounts/{account}":             {"/v1/accounts/000000000000", `{"status":"Active"}`, firstAccount},
	"POST /v1/accounts/{account}/root-key":     {"/v1/accounts/000000000000/root-key", "", firstAccount},
	"DELETE /v1/accounts/{account}":            {"/v1/accounts/000000000000", "", firstAccount},
	"GET /v1/account":                          {"/v1/account", "", "*"},
	"POST /v1/cluster/leave":                   {"/v1/cluster/leave", `{}`, "*"},

	"DELETE /v1/users/{name}/scim-matches/{provisioned}": {"/v1/users/target/scim-matches/target-sso", "", targetUser},

	"GET /v1/identity-providers":                       {"/v1/identity-providers", "", "*"},
	"POST /v1/identity-providers/{provider}/allow":     {"/v1/identity-providers/" + url.PathEscape(targetProvider) + "/allow", "", targetProvider},
	"PUT /v1/identity-providers/{provider}/sign-in":    {"/v1/identity-providers/" + url.PathEscape(targetProvider) + "/sign-in", `{"client_id":"app","addresses":["https://store.example.com/console/"]}`, targetProvider},
	"DELETE /v1/identity-providers/{provider}/sign-in": {"/v1/identity-providers/" + url.PathEscape(targetProvider) + "/sign-in", "", targetProvider},
	"POST /v1/identity-providers/{provider}/test":      {"/v1/identity-providers/" + url.PathEscape(targetProvider) + "/test", `{}`, targetProvider},
	"PUT /v1/identity-providers/{provider}/mfa":        {"/v1/identity-providers/" + url.PathEscape(targetProvider) + "/mfa", `{"methods":["mfa"]}`, targetProvider},
	"PUT /v1/identity-providers/{provider}/posix":      {"/v1/identity-providers/" + url.PathEscape(targetProvider) + "/posix", `{"uids":"1-9"}`, targetProvider},
	"DELETE /v1/identity-providers/{provider}/posix":   {"/v1/identity-providers/" + url.PathEscape(targetProvider) + "/posix", "", targetProvider},
	"POST /v1/identity-providers/ldap/attach":          {"/v1/identity-providers/ldap/attach", `{"dn":"cn=staff","policy":"arn:aws:iam::000000000000:policy/div/target"}`, "arn:aws:iam::000000000000:group/ldap/cn=staff"},
	"POST /v1/identity-providers/ldap/check":           {"/v1/identity-providers/ldap/check", "{}", "*"},
	"POST /v1/identity-providers/ldap/relink":          {"/v1/identity-providers/ldap/relink", `{"all":true}`, "arn:aws:iam::000000000000:user/ldap/*"},
	"POST /v1/suspensions/preview":                     {"/v1/suspensions/preview", `{"role":"target"}`, "*"},
	"POST /v1/identity-providers/ldap/detach":          {"/v1/identity-providers/ldap/detach", `{"dn":"cn=staff","policy":"arn:aws:iam::000000000000:policy/div/target"}`, "arn:aws:iam::000000000000:group/ldap/cn=staff"},
})

func matrixOf(rows map[string][3]string) map[string]v1Row {
	all := map[string]v1Row{}
	for _, r := range v1Routes {
		if row, ok := rows[r.Pattern]; ok {
			method, _, _ := strings.Cut(r.Pattern, " ")
			all[r.Pattern] = v1Row{method, row[0], row[1], r.Permission, row[2]}
			delete(rows, r.Pattern)
		}
	}
	for pattern := range rows {
		panic("there is no call " + pattern)
	}
	return all
}

const firstAccount = "arn:aws:organizations::000000000000:account/000000000000"

// v1Open are the calls that need no permission: a user's service accounts are that
// user's alone, whatever policies say, the status tells nothing that is not told to
// anybody, and callers may know what they may do.
var v1Open = []string{
	"POST /v1/service-accounts", "GET /v1/service-accounts", "GET /v1/service-accounts/{key}", "PATCH /v1/service-accounts/{key}",
	"POST /v1/service-accounts/{key}/rotate", "DELETE /v1/service-accounts/{key}", "GET /v1/status",
	"POST /v1/links", "GET /v1/links", "DELETE /v1/links/{key}",
	"POST /v1/access-requests", "GET /v1/access-requests", "GET /v1/access-requests/{id}", "DELETE /v1/access-requests/{id}", // see TestAccessRequestGrantsNoMoreThanIntended
	"POST /v1/access-requests/{id}/approve", "POST /v1/access-requests/{id}/deny",
	"GET /v1/search", // see TestSearchFindsWhatListsShow
	"GET /v1/caller", "GET /v1/caller/buckets", "GET /v1/caller/access", "GET /v1/caller/refused-requests", "POST /v1/caller/explain",
	"DELETE /v1/caller/session", // see TestASessionRevokesItselfAndNoOther
	"GET /v1/sign-in", "POST /v1/sign-in/start", "POST /v1/sign-in/finish",
	"GET /v1/history", "POST /v1/undo", // see TestUndoNeedsPermissionsOfItsEffects
}

func TestTheMatrixOfV1IsComplete(t *testing.T) {
	t.Parallel()
	open := map[string]bool{}
	for _, pattern := range v1Open {
		open[pattern] = true
	}
	for _, r := range v1Routes {
		if _, ok := v1Matrix[r.Pattern]; ok == open[r.Pattern] || ok == (r.Permission == "") {
			t.Errorf("%s has the permission %q: add a route with a permission to v1Matrix, and a route without one to v1Open", r.Pattern, r.Permission)
		}
	}
}

// TestEveryPermissionIsKnownToPolicies: lint warns of an action that matches nothing.
func TestEveryPermissionIsKnownToPolicies(t *testing.T) {
	t.Parallel()
	for pattern, row := range v1Matrix {
		document, err := policy.Parse([]byte(allow(row.permission, "*")), policy.Identity)
		if err != nil {
			t.Fatal(err)
		}
		for _, w := range policy.Lint(document, s3.Carries) {
			t.Errorf("%s: %s", pattern, w)
		}
	}
}

// TestEachCallOfV1NeedsExactlyItsPermission asks with no permission, with every other
// one, with its own on another resource and in another account, and with exactly its
// own, through every way to hold permissions.
func TestEachCallOfV1NeedsExactlyItsPermission(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for _, h := range holders {
		t.Run(h.name, func(t *testing.T) {
			w, callers := newWorld(t), 0
			for _, pattern := range slices.Sorted(maps.Keys(v1Matrix)) {
				row := v1Matrix[pattern]
				makeTargets(w)
				ask := func(document string) answer {
					callers++
					return w.json(h.make(w, fmt.Sprint("caller-", callers), document), row.method, row.path, row.body)
				}
				refused := func(with, document string) {
					t.Helper()
					if a := ask(document); a.status != 403 || a.code != "AccessDenied" {
						t.Errorf("%s with %s: %d %s", pattern, with, a.status, a.body)
					}
				}
				refused("no permission", allow("s3:*", "*"))
				refused("every other", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","NotAction":"`+row.permission+`","Resource":"*"}]}`)
				refused("another resource", allow(row.permission, "arn:aws:iam::000000000000:user/somebody"))
				if strings.Contains(row.resource, "000000000000") {
					refused("another account", allow(row.permission, strings.ReplaceAll(row.resource, "000000000000", "111111111111")))
				}
				if a := ask(allow(row.permission, row.resource)); a.code == "AccessDenied" {
					t.Errorf("%s with exactly %s on %s: %s", pattern, row.permission, row.resource, a.message)
				}
			}
		})
	}
}
