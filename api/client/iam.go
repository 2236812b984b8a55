package client

import (
	"context"
	"net/url"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// pageSize is the most that the IAM API gives in one answer.
const pageSize = "1000"

// Policy is a managed policy. Document is filled by GetPolicy only.
type Policy struct {
	Name        string  `xml:"PolicyName" json:"name"`
	ARN         iam.ARN `xml:"Arn" json:"arn"`
	ID          string  `xml:"PolicyId" json:"id"`
	Path        string  `xml:"Path" json:"path"`
	Description string  `xml:"Description" json:"description,omitempty"`
	Version     string  `xml:"DefaultVersionId" json:"default_version"`
	Attachments int     `xml:"AttachmentCount" json:"attachments"`
	Boundaries  int     `xml:"PermissionsBoundaryUsageCount" json:"boundaries,omitempty"` // users and roles that it limits
	Created     string  `xml:"CreateDate" json:"created"`
	Updated     string  `xml:"UpdateDate" json:"updated"`
	Document    string  `xml:"-" json:"document,omitempty"`
}

// AttachedPolicy is a managed policy as a user, group or role holds it.
type AttachedPolicy struct {
	Name    string  `xml:"PolicyName" json:"name"`
	ARN     iam.ARN `xml:"PolicyArn" json:"arn"`
	Expires string  `xml:"Expires" json:"expires,omitempty"` // when the attachment ends, or has ended; empty: never
}

// Holder is whatever policies are attached to.
type Holder struct {
	Kind string // "User", "Group" or "Role", as in the names of the API's actions
	Name string
}

// UserNamed is the user as a holder of policies.
func UserNamed(name string) Holder { return Holder{"User", name} }

func (h Holder) form(more ...string) url.Values { return form(append(more, h.Kind+"Name", h.Name)...) }

// form makes values from pairs, leaving out empty ones.
func form(pairs ...string) url.Values {
	values := url.Values{}
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			values.Set(pairs[i], pairs[i+1])
		}
	}
	return values
}

// listing is one page of any list: the lists differ in the name of the one
// element that holds the members.
type listing[T any] struct {
	IsTruncated bool
	Marker      string
	Lists       []struct {
		Members []T `xml:"member"`
	} `xml:",any"`
}

// list collects all pages of a list.
func list[T any](ctx context.Context, c *Client, action string, query url.Values) ([]T, error) {
	all := []T{}
	if query == nil {
		query = url.Values{}
	}
	query.Set("MaxItems", pageSize)
	read, end := c.reading()
	defer end()
	for {
		var page listing[T]
		if _, err := c.query(ctx, iamService, action, query, &page); err != nil {
			return nil, err
		}
		before := len(all)
		for _, part := range page.Lists {
			all = append(all, part.Members...)
		}
		if !page.IsTruncated {
			return all, nil
		}
		read(len(all) - before)
		query.Set("Marker", page.Marker)
	}
}

// AttachPolicy attaches a managed policy.
func (c *Client) AttachPolicy(ctx context.Context, to Holder, policy iam.ARN) (Meta, error) {
	return c.query(ctx, iamService, "Attach"+to.Kind+"Policy", to.form("PolicyArn", string(policy)), nil)
}

// AttachPolicyUntil attaches a managed policy until an instant in RFC 3339, or for good: "never".
func (c *Client) AttachPolicyUntil(ctx context.Context, to Holder, policy iam.ARN, expires string) (Meta, error) {
	return c.query(ctx, iamService, "Attach"+to.Kind+"Policy", to.form("PolicyArn", string(policy), "Expires", expires), nil)
}

// DetachPolicy detaches a managed policy.
func (c *Client) DetachPolicy(ctx context.Context, from Holder, policy iam.ARN) (Meta, error) {
	return c.query(ctx, iamService, "Detach"+from.Kind+"Policy", from.form("PolicyArn", string(policy)), nil)
}

// ListAttached returns the managed policies of a holder.
func (c *Client) ListAttached(ctx context.Context, of Holder) ([]AttachedPolicy, error) {
	return list[AttachedPolicy](ctx, c, "ListAttached"+of.Kind+"Policies", of.form())
}

// PutInline gives a holder an inline policy, in the place of one of that name.
func (c *Client) PutInline(ctx context.Context, on Holder, name, document string) (Meta, error) {
	return c.query(ctx, iamService, "Put"+on.Kind+"Policy", on.form("PolicyName", name, "PolicyDocument", document), nil)
}

// GetInline returns the document of an inline policy.
func (c *Client) GetInline(ctx context.Context, of Holder, name string) (string, error) {
	var result struct{ PolicyDocument string }
	if _, err := c.query(ctx, iamService, "Get"+of.Kind+"Policy", of.form("PolicyName", name), &result); err != nil {
		return "", err
	}
	return url.PathUnescape(result.PolicyDocument)
}

// DeleteInline takes an inline policy away.
func (c *Client) DeleteInline(ctx context.Context, of Holder, name string) (Meta, error) {
	return c.query(ctx, iamService, "Delete"+of.Kind+"Policy", of.form("PolicyName", name), nil)
}

// ListInline returns the names of the inline policies of a holder.
func (c *Client) ListInline(ctx context.Context, of Holder) ([]string, error) {
	return list[string](ctx, c, "List"+of.Kind+"Policies", of.form())
}

// CreateAccessKey makes a key pair for a user; an empty name means the caller.
// The secret is in this answer and nowhere else.
func (c *Client) CreateAccessKey(ctx context.Context, user string) (v1.AccessKey, Meta, error) {
	var result struct{ AccessKey v1.AccessKey }
	meta, err := c.query(ctx, iamService, "CreateAccessKey", form("UserName", user), &result)
	return result.AccessKey, meta, err
}

// ListAccessKeys returns a user's keys, without secrets; an empty name means the
// caller, whose keys are told without their ends.
func (c *Client) ListAccessKeys(ctx context.Context, user string) ([]v1.AccessKey, error) {
	if user == "" {
		return list[v1.AccessKey](ctx, c, "ListAccessKeys", nil)
	}
	answer, err := Get(ctx, c, v1.ListUserAccessKeys, v1.UserName.Is(user))
	return answer.Keys, err
}

// UpdateAccessKey sets a key's status.
func (c *Client) UpdateAccessKey(ctx context.Context, user string, key iam.AccessKeyID, status iam.Status) (Meta, error) {
	return c.query(ctx, iamService, "UpdateAccessKey",
		form("UserName", user, "AccessKeyId", string(key), "Status", status.String()), nil)
}

// DeleteAccessKey deletes a key.
func (c *Client) DeleteAccessKey(ctx context.Context, user string, key iam.AccessKeyID) (Meta, error) {
	return c.query(ctx, iamService, "DeleteAccessKey", form("UserName", user, "AccessKeyId", string(key)), nil)
}

// CreatePolicy makes a managed policy.
func (c *Client) CreatePolicy(ctx context.Context, name, path, description, document string) (Policy, Meta, error) {
	var result struct{ Policy Policy }
	meta, err := c.query(ctx, iamService, "CreatePolicy",
		form("PolicyName", name, "Path", path, "Description", description, "PolicyDocument", document), &result)
	return result.Policy, meta, err
}

// GetPolicy returns a managed policy with its default document.
func (c *Client) GetPolicy(ctx context.Context, arn iam.ARN) (Policy, error) {
	var result struct{ Policy Policy }
	if _, err := c.query(ctx, iamService, "GetPolicy", form("PolicyArn", string(arn)), &result); err != nil {
		return Policy{}, err
	}
	var version struct {
		Document string `xml:"PolicyVersion>Document"`
	}
	_, err := c.query(ctx, iamService, "GetPolicyVersion",
		form("PolicyArn", string(arn), "VersionId", result.Policy.Version), &version)
	if err != nil {
		return Policy{}, err
	}
	// The IAM API gives documents URL-encoded (RFC 3986), where a plus is a plus.
	result.Policy.Document, err = url.PathUnescape(version.Document)
	return result.Policy, err
}

// ListPolicies returns all managed policies, or those that the store was not
// born with.
func (c *Client) ListPolicies(ctx context.Context, customOnly bool) ([]Policy, error) {
	scope := "All"
	if customOnly {
		scope = "Local"
	}
	return list[Policy](ctx, c, "ListPolicies", form("Scope", scope))
}

// DetachAndDeletePolicy deletes a managed policy with its versions, after detaching it from everybody.
func (c *Client) DetachAndDeletePolicy(ctx context.Context, arn iam.ARN) (Meta, error) {
	name := string(arn[strings.LastIndexByte(string(arn), '/')+1:])
	return Change(ctx, c, v1.DeletePolicy, v1.None{}, v1.PolicyName.Is(name), v1.Cascade.Is(true))
}

// PolicyHolders lists the users, groups and roles that have a managed policy attached.
func (c *Client) PolicyHolders(ctx context.Context, arn iam.ARN) (holders []Holder, err error) {
	marker := ""
	for {
		var answer struct {
			Users  []string `xml:"PolicyUsers>member>UserName"`
			Groups []string `xml:"PolicyGroups>member>GroupName"`
			Roles  []string `xml:"PolicyRoles>member>RoleName"`
			Marker string
		}
		if _, err := c.query(ctx, iamService, "ListEntitiesForPolicy", form("PolicyArn", string(arn), "MaxItems", pageSize, "Marker", marker), &answer); err != nil {
			return nil, err
		}
		for _, name := range answer.Users {
			holders = append(holders, UserNamed(name))
		}
		for _, name := range answer.Groups {
			holders = append(holders, GroupNamed(name))
		}
		for _, name := range answer.Roles {
			holders = append(holders, RoleNamed(name))
		}
		if marker = answer.Marker; marker == "" {
			return holders, nil
		}
	}
}

// DeletePolicy deletes a managed policy that is attached nowhere.
func (c *Client) DeletePolicy(ctx context.Context, arn iam.ARN) (Meta, error) {
	return c.query(ctx, iamService, "DeletePolicy", form("PolicyArn", string(arn)), nil)
}
