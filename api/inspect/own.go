package inspect

import (
	"maps"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// GetCallerAccess returns the caller's access to a bucket or folder, and the folders and objects in it that the
// caller's policies name. A caller who cannot list the parent can still find these.
func GetCallerAccess(c *call.Call) (*v1.CallerAccess, error) {
	resource, err := policy.ResourceNamed(c.Form["resource"])
	if err != nil {
		return nil, iam.Errorf(iam.InvalidInput, "The resource %w.", err)
	}
	reader, bucket := authz.NewReader(), bucket.VisibleBucket(c, resource)
	reaches, err := evaluateCallerAccess(c, reader, resource, bucket)
	if err != nil {
		return nil, iam.Errorf(iam.InvalidInput, "The resource %w; name a bucket, such as s3://photos or s3://photos/2026/.", err)
	}
	answer := &v1.CallerAccess{Resource: resource, Access: describeAccess(reaches), Named: []string{}}
	answer.Access = withFilePermissions(c, entity.BucketOf(resource), answer.Access)
	for _, name := range listNamedPaths(c, reader, strings.TrimPrefix(resource, "arn:aws:s3:::")) {
		if err := c.HTTP.Context().Err(); err != nil {
			return nil, err // the client has disconnected
		}
		if part, err := access.With(reader, "arn:aws:s3:::"+name, bucket); err == nil && hasAnyAccess(part.Of(c.Caller.Identity)) {
			answer.Named = append(answer.Named, name)
		}
	}
	if b, ok := c.View.Bucket(entity.BucketOf(resource)); ok && c.View.Store().Backends != nil && (hasAnyAccess(reaches) || len(answer.Named) > 0) {
		answer.Backend = b.BackendName()
	}
	return answer, nil
}

// unnamed is an object key that no policy is expected to name.
const unnamed = "an object that no policy names"

// evaluateCallerAccess returns the caller's access to a resource. For a folder, this is the access to an
// arbitrary object in it, ignoring statements about specific objects.
func evaluateCallerAccess(c *call.Call, reader *authz.Reader, resource string, bucket *iam.Bucket) (answers [access.Kinds]access.Answer, err error) {
	question, err := access.With(reader, resource, bucket)
	if err != nil {
		return answers, err
	}
	answers = question.Of(c.Caller.Identity)
	if !strings.Contains(resource, "/") {
		resource += "/"
	}
	if !strings.HasSuffix(resource, "/") {
		return answers, nil
	}
	other, err := access.With(reader, resource+unnamed, bucket)
	if err != nil {
		return answers, err
	}
	objects := other.Of(c.Caller.Identity)
	copy(answers[:access.List], objects[:access.List])
	return answers, nil
}

func hasAnyAccess(answers [access.Kinds]access.Answer) bool {
	return slices.ContainsFunc(answers[:], func(a access.Answer) bool { return a.Reach != access.No })
}

// objectActions are the actions whose resources are folders and objects.
var objectActions = []string{"s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:GetObjectVersion"}

// listNamedPaths returns the folders and objects that the caller's policies name directly below a bucket or folder.
func listNamedPaths(c *call.Call, reader *authz.Reader, folder string) []string {
	if !strings.Contains(folder, "/") {
		folder += "/"
	}
	names, context := map[string]bool{}, &authz.Context{}
	c.Caller.Describe(context)
	own := reader.Read(c.Caller.Policies)
	for _, action := range objectActions {
		for _, path := range own.Paths(&authz.Request{Principal: c.Caller.Principal, Action: action, Context: context}) {
			text, whole := entity.LiteralPrefix(path)
			rest, inside := strings.CutPrefix(text, folder)
			name, _, deeper := strings.Cut(rest, "/")
			switch {
			case !inside || name == "" && !deeper:
			case deeper:
				names[folder+name+"/"] = true
			case whole:
				names[folder+name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}
