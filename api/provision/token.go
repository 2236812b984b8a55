package provision

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"strings"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

// scimUserPolicy is the policy of the SCIM user, in whose name an identity provider makes changes. That user has no
// access key: its record stores the token's hash, and its policy and status limit what the token can do.
const scimUserPolicy = `{
  "Version": "2012-10-17",
  "Statement": [{
    "Effect": "Allow",
    "Action": ["iam:CreateUser", "iam:GetUser", "iam:UpdateUser", "iam:DeleteUser", "iam:CreateGroup", "iam:GetGroup", "iam:UpdateGroup", "iam:DeleteGroup"],
    "Resource": "*"
  }]
}`

// tokenPrefix starts every token, and is followed by the account ID.
const tokenPrefix = "doorward-scim-"

// errToken is the error for every invalid token.
var errToken = iam.Errorf(iam.InvalidClientTokenID, "The bearer token is not valid. An administrator can create a new token with `doorward scim token`.")

// authenticate verifies the request's bearer token and sets the caller.
func authenticate(c *call.Call) error {
	scheme, token, _ := strings.Cut(c.HTTP.Header.Get("Authorization"), " ")
	account, _, _ := strings.Cut(strings.TrimPrefix(token, tokenPrefix), "-")
	u, ok := c.View.User(iam.AccountID(account), entity.SCIMUser)
	if !ok || !strings.EqualFold(scheme, "Bearer") || !isToken(u, token) {
		return errToken
	}
	who, ok := authz.ResolveRef(c.View, u.Ref())
	if !ok || who.Refused(c.Now) != authz.NoFault {
		return errToken
	}
	c.Caller = call.Caller{Account: u.Account, ARN: u.ARN(), Identity: who}
	return nil
}

func isToken(u *iam.User, token string) bool {
	hash := sha256.Sum256([]byte(token))
	return u.SCIM != nil && subtle.ConstantTimeCompare(u.SCIM.Token, hash[:]) == 1
}

// CreateToken creates the account's SCIM token, replacing any previous token.
func CreateToken(c *call.Call) (*v1.SCIM, error) {
	provider := c.Form[v1.SCIMProvider.Name]
	if err := checkProvider(c, provider); err != nil {
		return nil, err
	}
	token := tokenPrefix + string(c.Caller.Account) + "-" + base64.RawURLEncoding.EncodeToString(c.Random(32))
	hash := sha256.Sum256([]byte(token))
	scim := &iam.SCIM{Token: hash[:]}
	ref := iam.Ref{Account: c.Caller.Account, Kind: iam.KindUser, Name: entity.SCIMUser}
	var cmd iam.Command = iam.Provision{On: ref, SCIM: scim, Provider: provider}
	switch u, exists := c.View.User(ref.Account, ref.Name); {
	case !exists:
		cmd = iam.CreateUser{User: iam.User{
			Account: ref.Account, Name: entity.SCIMUser, Path: entity.SCIMPath, ID: c.NewUniqueID("AIDA"), Created: c.Now, Status: iam.Active, SCIM: scim,
			Inline: []iam.InlinePolicy{{Name: entity.SCIMUser, Document: scimUserPolicy}}, SCIMProvider: provider,
		}}
	case u.Path != entity.SCIMPath || u.SCIM != nil && len(u.SCIM.Token) == 0:
		return nil, iam.Errorf(iam.EntityAlreadyExists, "The account already has an unrelated user %s. Rename that user: the identity provider makes its changes under this name.", u.Name)
	}
	if err := c.ProposeSecret(cmd); err != nil {
		return nil, err
	}
	answer := describeToken(c)
	answer.Token = token
	return answer, nil
}

// checkProvider validates the provider of a new token, which is optional.
func checkProvider(c *call.Call, url string) error {
	if url == "" {
		return nil
	}
	if p, exists := c.View.Provider(c.Caller.Account, url); !exists || p.URL != url {
		return iam.Errorf(iam.NoSuchEntity, "The account has no identity provider %q. Register it with `doorward oidc create`.", url)
	}
	if !c.View.MayProvision(c.Caller.Account, url) {
		return iam.Errorf(iam.InvalidInput, "The account is provisioned by %s. To change the provider, first delete the user %s.", c.View.SCIMProvider(c.Caller.Account), entity.SCIMUser)
	}
	return nil
}

// Get returns whether the account has a token, and the numbers of provisioned users and groups.
func Get(c *call.Call) (*v1.SCIM, error) {
	if entity.IsSCIMUnmatched(c.View, c.Caller.Account) {
		c.Warnings = append(c.Warnings, health.SCIMUnmatched.Title+". "+health.SCIMUnmatched.Remedy)
	}
	answer := describeToken(c)
	if c.Form[v1.ShowSCIM.Name] != "" {
		for u := range provisionedUsers(c) {
			answer.Matches = append(answer.Matches, listMatches(c.View, u)...)
		}
	}
	return answer, nil
}

func describeToken(c *call.Call) *v1.SCIM {
	x := &v1.SCIM{URL: prefix, Matched: new(int), Provider: c.View.SCIMProvider(c.Caller.Account)}
	if u, ok := c.View.User(c.Caller.Account, entity.SCIMUser); ok {
		x.Enabled = u.SCIM != nil && len(u.SCIM.Token) > 0 && u.Status == iam.Active
	}
	for u := range provisionedUsers(c) {
		x.Users++
		if len(ancestry.FederatedUsersOf(c.View, u)) > 0 {
			*x.Matched++
		}
	}
	for range provisionedGroups(c) {
		x.Groups++
	}
	return x
}

// DeleteToken revokes the token. Provisioned users and groups remain.
func DeleteToken(c *call.Call) (*v1.Done, error) {
	u, ok := c.View.User(c.Caller.Account, entity.SCIMUser)
	if !ok || u.SCIM == nil || len(u.SCIM.Token) == 0 {
		return nil, iam.Errorf(iam.NoSuchEntity, "The account has no SCIM token.")
	}
	return nil, c.Propose(iam.Provision{On: u.Ref()})
}
