package link

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/linkpath"
)

// A link lets anyone who has it download an object or a folder. It is the access key of a dedicated service
// account whose policy allows only that. A link therefore outlives the session that created it, never exceeds its
// user's current permissions, and expires with the service account. A gateway serves
// links under short paths; see package linkpath. Without a gateway, a link to an object for up to 7 days is a
// presigned URL, which every S3 server accepts.

// maxLink is the maximum duration of a link in seconds: one year.
const maxLink = 365 * 24 * 3600

// CreateLink creates a link to an object or folder that the caller is allowed to read.
func CreateLink(c *call.Call, in *v1.NewLink) (*v1.Link, error) {
	path, err := parseLinkPath(in.Resource)
	if err != nil {
		return nil, err
	}
	if in.Seconds < 1 || in.Seconds > maxLink {
		return nil, iam.Errorf(iam.ValidationError, "The link duration is %d seconds; it must be between 1 second and 365 days (%d seconds).", in.Seconds, maxLink)
	}
	if c.Node.S3 == "" {
		return nil, iam.Errorf(iam.ValidationError, "The address of the S3 server is not configured. Set s3_url on the nodes.")
	}
	if err := authorizeLink(c, path); err != nil {
		return nil, err
	}
	if hasSessionPolicy(c) {
		return presignSessionLink(c, path, in.Seconds, in.Download)
	}
	s := iam.ServiceAccount{
		Key: c.NewKeyID(call.LongTermPrefix), Label: iam.LinkLabel, Policy: policy.LinkDocument(path), Status: iam.Active,
		Created: c.Now, Expires: c.Now.Add(time.Duration(in.Seconds) * time.Second),
	}
	url, secret := "", c.NewSecret()
	if in.Gateway || strings.HasSuffix(path, "/") || in.Seconds > sigv4.MaxExpires {
		var begins string
		begins, secret = linkpath.New(s.Key, [linkpath.Entropy]byte(c.Random(linkpath.Entropy)))
		url = c.Node.S3 + begins + escapePath(path)
		if in.Download {
			url += "?download"
		}
	} else if url, err = presignGet(c, path, sigv4.Credentials{AccessKeyID: s.Key, Secret: secret}, in.Seconds, in.Download); err != nil {
		return nil, err
	}
	if err := c.Atomically(func() error { return addLink(c, &s, secret) }); err != nil {
		return nil, err
	}
	link := describeLink(c, &s)
	link.URL = url
	return link, nil
}

// hasSessionPolicy reports whether a session policy restricts the caller. Such a session has a limited purpose and duration, so it
// has no access to its user's links. LDAP sessions do not count: their policies are the user's mapped policies.
func hasSessionPolicy(c *call.Call) bool {
	s := c.Caller.Session
	return s != nil && len(s.Policies)+len(s.PolicyARNs) > 0 && !c.Caller.Person()
}

// presignSessionLink returns a link signed with the caller's session. It allows no more than the session, and cannot outlive it.
func presignSessionLink(c *call.Call, path string, seconds int64, download bool) (*v1.Link, error) {
	s := c.Caller.Session
	left := int64(s.Expires-c.Now) / 1000
	if strings.HasSuffix(path, "/") || seconds > left {
		return nil, iam.Errorf(iam.AccessDenied, "These credentials are limited by a session policy and expire at %s. They can create links only to single objects, for at most %d seconds.", s.Expires.ISO(), left)
	}
	secret, err := c.Node.Secrets.OpenSecret(s.Key, s.Secret)
	if err != nil {
		return nil, err
	}
	by := sigv4.Credentials{AccessKeyID: s.Key, Secret: string(secret), Token: c.HTTP.Header.Get("X-Amz-Security-Token")}
	url, err := presignGet(c, path, by, seconds, download)
	if err != nil {
		return nil, err
	}
	return &v1.Link{ID: s.Key, User: s.Parent.Name, Resource: "s3://" + path, URL: url, Created: c.Now.ISO(), Expires: c.Now.Add(time.Duration(seconds) * time.Second).ISO()}, nil
}

// parseLinkPath returns the path BUCKET/KEY of the object or folder that text names. The path of a folder ends
// with a slash.
func parseLinkPath(text string) (string, error) {
	resource, err := policy.ResourceNamed(text)
	if err != nil {
		return "", iam.Errorf(iam.InvalidInput, "The resource %w.", err)
	}
	path, ofS3 := strings.CutPrefix(resource, entity.ObjectARN)
	if !ofS3 || path == "" || path == "*" {
		return "", iam.Errorf(iam.InvalidInput, "The resource %q is neither an object nor a folder, such as s3://photos/2026/a.jpg and s3://photos/2026/.", text)
	}
	bucket, key, inside := strings.Cut(path, "/")
	if !inside {
		return bucket + "/", nil
	}
	if e, wrong := errors.AsType[*iam.Error](s3.CheckKey(key)); wrong {
		return "", iam.Errorf(iam.InvalidInput, "Cannot create a link to the object %.100q: the %s.", text, e.Message)
	}
	if s3.Dotted(key) {
		return "", iam.Errorf(iam.InvalidInput, "Cannot create a link to the key %q: it has a segment . or .., which browsers resolve as a relative path.", key)
	}
	return path, nil
}

func escapePath(path string) string { return string(sigv4.AppendEscaped([]byte("/"), path, true)) }

// authorizeLink authorizes the caller to link to an object or folder. A link has its user's permissions, so a session
// with a session policy must have unconditional access to the whole resource.
func authorizeLink(c *call.Call, path string) error {
	if err := c.CheckNoDeny("doorward:CreateServiceAccount", c.Caller.ARN); err != nil {
		return err
	}
	resource := entity.ObjectARN + path
	question, err := access.With(authz.NewReader(), resource, bucket.VisibleBucket(c, resource))
	if err != nil {
		return iam.Errorf(iam.InvalidInput, "The resource %w.", err)
	}
	may := question.Of(c.Caller.At(c.Now))
	gives := func(kind access.Kind) bool {
		reach := may[kind].Reach
		return reach == access.All || reach != access.No && c.Caller.Policies.Session == nil && !slices.Contains(may[kind].Conditions, "s3:prefix") // for a part of the folder
	}
	if !gives(access.Read) {
		return iam.Errorf(iam.AccessDenied, "You are not allowed to download s3://%s, so you cannot create a link to it.", path)
	}
	if strings.HasSuffix(path, "/") && !gives(access.List) {
		return iam.Errorf(iam.AccessDenied, "You are not allowed to list s3://%s, so you cannot create a link to it.", path)
	}
	return nil
}

// linkOwner returns the user that owns the caller's links. LDAP and SSO users get a shadow user with
// their first link.
func linkOwner(c *call.Call) (*iam.User, error) {
	switch u := c.Caller.User; {
	case c.Caller.Inside:
	case u != nil && c.Caller.Is(u.Name):
		return u, nil
	case entity.Self(c) != nil:
		return entity.Self(c), nil
	case c.Caller.ServiceAccount != nil:
		return nil, iam.Errorf(iam.AccessDenied, "A service account cannot create or manage links, because a link has the permissions of its user. "+
			"Use the credentials of the user %s, or presign a URL with the service account's key.", c.Caller.ServiceAccount.Parent)
	}
	return nil, iam.Errorf(iam.AccessDenied, "A link belongs to a user, and %s is not a user. Sign in as a user, or with SSO in the console or `doorward login`.", c.Caller.ARN)
}

// addLink stores a link and deletes the expired links of the same user.
func addLink(c *call.Call, s *iam.ServiceAccount, secret string) error {
	u, err := linkOwner(c)
	if err == nil && (u.Name == "" || !c.Caller.Is(u.Name)) {
		u, err = entity.EnsureShadowUser(c)
	}
	if err != nil {
		return err
	}
	for old := range c.View.ServiceAccountsOf(u.Account, u.Name) {
		if old.IsLink() && old.Expires <= c.Now {
			if err := c.Propose(iam.DeleteServiceAccount{ServiceAccount: old.Ref()}); err != nil {
				return err
			}
		}
	}
	s.Account, s.Parent, s.Expires = u.Account, u.Name, entity.LimitToTrust(c, u, s.Expires)
	return entity.AddServiceAccount(c, *s, secret)
}

// presignGet returns a presigned URL for downloading an object.
func presignGet(c *call.Call, path string, by sigv4.Credentials, seconds int64, download bool) (string, error) {
	target := c.Node.S3 + escapePath(path)
	if download {
		name := path[strings.LastIndexByte(path, '/')+1:]
		saved := "attachment; filename*=UTF-8''" + string(sigv4.AppendEscaped(nil, name, false))
		target += "?response-content-disposition=" + string(sigv4.AppendEscaped(nil, saved, false))
	}
	r, err := http.NewRequestWithContext(c.Context, http.MethodGet, target, nil)
	if err != nil {
		return "", err
	}
	err = sigv4.Presign(r, by, c.Node.S3Region, sigv4.S3, seconds, c.Now)
	return r.URL.String(), err
}

// describeLink returns the response for a link. It omits the URL, which contains a credential.
func describeLink(c *call.Call, s *iam.ServiceAccount) *v1.Link {
	x := &v1.Link{ID: s.Key, User: s.Parent, Created: s.Created.ISO(), Expires: s.Expires.ISO()}
	if path, ok := policy.LinkedBy(s.Policy); ok {
		x.Resource = "s3://" + path
	}
	if key, ok := c.View.AccessKey(s.Key); ok {
		shown := entity.KeyAnswer(c, key)
		x.Expires, x.LastUsed = shown.Expires, shown.LastUsed // the maximum key age may make it expire earlier
		x.SignInExpires = shown.SignInExpires
	}
	return x
}

// ListLinks lists the caller's unexpired links or, with all, those of all users of the account.
func ListLinks(c *call.Call) (*v1.Links, error) {
	shown, end, err := findLinks(c)
	if err != nil {
		return nil, err
	}
	answer := &v1.Links{Links: []v1.Link{}, Page: v1.Page{Marker: end.Marker}}
	for _, s := range shown {
		answer.Links = append(answer.Links, *describeLink(c, s))
	}
	return answer, nil
}

// findLinks returns the caller's links, which needs no permission, or those of all users. The latter reveals which files others have
// shared, so it needs the permissions to list service accounts and to query who can access a bucket.
func findLinks(c *call.Call) (shown []*iam.ServiceAccount, end form.Page, err error) {
	works := func(s *iam.ServiceAccount) bool {
		path, _ := policy.LinkedBy(s.Policy)
		bucket, _, _ := strings.Cut(path, "/")
		return s.IsLink() && s.Expires > c.Now && (c.Form["bucket"] == "" || bucket == strings.TrimPrefix(c.Form["bucket"], "s3://"))
	}
	if c.Form["all"] != "true" {
		u, err := linkOwner(c)
		if err != nil || hasSessionPolicy(c) {
			return nil, end, err
		}
		for s := range c.View.ServiceAccountsOf(u.Account, u.Name) {
			if works(s) {
				shown = append(shown, s)
			}
		}
		return shown, end, nil
	}
	var hidden []func(iam.Ref) bool
	for _, permission := range []string{"doorward:ListServiceAccounts", "iam:SimulatePrincipalPolicy"} {
		if err := c.Need(permission, call.Target{ARN: "*"}); err != nil {
			return nil, end, err
		}
		hidden = append(hidden, entity.Hidden(c, permission))
	}
	mark := func(s *iam.ServiceAccount) string { return entity.OwnedMark(s.ParentRef(), s.Key) }
	return call.Searched(c, entity.Owned(c, c.View.ServiceAccountsWithin, entity.ServiceAccountAt), mark, func(s *iam.ServiceAccount) bool {
		return works(s) && !slices.ContainsFunc(hidden, func(of func(iam.Ref) bool) bool { return of(s.ParentRef()) })
	})
}

// DeleteLink revokes a link of the caller, or of a user whose service accounts the caller is allowed to delete. The setting
// manage_service_accounts does not apply: its purpose is to prevent the use of other users' keys.
func DeleteLink(c *call.Call) (*v1.Done, error) {
	id := iam.AccessKeyID(c.Form["AccessKeyId"])
	s, ok := c.View.ServiceAccount(id)
	ok = ok && s.IsLink() && s.Account == c.Caller.Account
	u, none := linkOwner(c)
	if ok && none == nil && !hasSessionPolicy(c) && s.Account == u.Account && iam.Fold(s.Parent) == iam.Fold(u.Name) || ok && c.Need("doorward:DeleteServiceAccount", entity.UserTarget(c, s.Parent)) == nil {
		return nil, c.Propose(iam.DeleteServiceAccount{ServiceAccount: s.Ref()})
	}
	if none != nil && c.Need("doorward:DeleteServiceAccount", call.Target{ARN: "*"}) != nil {
		return nil, none
	}
	return nil, iam.Errorf(iam.NoSuchEntity, "You have no link with the access key %s.", id)
}
