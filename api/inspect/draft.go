package inspect

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
)

// maxWiderDrafts is the number of enclosing folders that get a draft, from the innermost.
const maxWiderDrafts = 8

// grantWords are the kinds of grant that include an action on objects.
var grantWords = map[string]string{"s3:GetObject": "read", "s3:PutObject": "write", "s3:DeleteObject": "delete", "s3:GetObjectVersion": "versions"}

// draft is the Allow statements of a policy.
type draft []draftStatement

type draftStatement struct {
	Effect, Action string
	Resource       resourceList
	Condition      conditionBlock `json:",omitempty"`
}

type conditionBlock map[string]map[string]string

// onlyUploads prevents changes to the tags of an existing object, by which other policies may deny or allow access.
var onlyUploads = conditionBlock{"Null": {policy.S3ObjectCreationOperation.String(): "false"}}

type resourceList []string

// MarshalJSON writes a single resource as a string.
func (l resourceList) MarshalJSON() ([]byte, error) {
	if len(l) == 1 {
		return json.Marshal(l[0])
	}
	return json.Marshal([]string(l))
}

func (d draft) print() json.RawMessage {
	return printEscaped(struct {
		Version   string
		Statement draft
	}{policy.Version2012, d})
}

func printEscaped(part any) json.RawMessage {
	document, err := json.Marshal(part)
	if err != nil {
		panic(err) // strings can always be marshaled
	}
	return json.RawMessage(policy.Escape(string(document)))
}

// draftExact returns the policy that allows only the first permission of some denied requests.
func draftExact(denials []*nodeapi.Refusal) (d draft) {
	for _, r := range denials {
		resource, condition := toValidUTF8(r.Resource), draftListingCondition(r)
		if version, _ := findRecorded(r, policy.S3VersionID); version != "" {
			condition = conditionBlock{"StringEquals": {policy.S3VersionID.String(): policy.Quote(version)}}
		}
		if creation, _ := findRecorded(r, policy.S3ObjectCreationOperation); creation != "" && r.Action == taggingAction {
			condition = onlyUploads
		}
		if resource != "*" { // "*" is the resource of account-level actions
			resource = policy.Quote(resource)
		}
		i := slices.IndexFunc(d, func(s draftStatement) bool { return s.Action == r.Action && reflect.DeepEqual(s.Condition, condition) })
		if i < 0 {
			d = append(d, draftStatement{"Allow", r.Action, resourceList{resource}, condition})
		} else if !slices.Contains(d[i].Resource, resource) {
			d[i].Resource = append(d[i].Resource, resource)
		}
	}
	return d
}

// draftListingCondition restricts a listing to its recorded prefix and delimiter. Without the delimiter, the prefix sales would also
// list the files in sales-old/.
func draftListingCondition(r *nodeapi.Refusal) conditionBlock {
	block, equals := conditionBlock{}, map[string]string{}
	for _, key := range []policy.Key{policy.S3Prefix, policy.S3Delimiter} {
		if value, _ := findRecorded(r, key); value != "" {
			equals[key.String()] = policy.Quote(value)
			block["StringEquals"] = equals
		}
	}
	if prefix, isRecorded := findRecorded(r, policy.S3Prefix); isRecorded && prefix == "" && len(equals) > 0 {
		block["StringEqualsIfExists"] = map[string]string{policy.S3Prefix.String(): ""}
	}
	return block
}

// findRecorded returns the value of a condition key in a denied request, which is empty if the request had none.
func findRecorded(r *nodeapi.Refusal, key policy.Key) (value string, isRecorded bool) {
	values, isRecorded := toValidUTF8(r.Conditions).Map()[key.String()]
	return strings.Join(values, ""), isRecorded
}

// draftWider returns a policy for each folder that contains all denied requests, from the innermost to the whole bucket. A second
// action is the tagging of uploads.
func draftWider(denials []*nodeapi.Refusal, actions []string) (drafts []v1.WiderDraft) {
	bucket := entity.BucketOf(denials[0].Resource)
	onObjects := strings.Contains(denials[0].Resource, "/")
	if !onObjects && len(draftListingCondition(denials[0])) == 0 {
		return nil // the exact draft is for the whole bucket
	}
	for _, folder := range listCommonFolders(denials) {
		wider := v1.WiderDraft{Bucket: bucket, Prefix: folder}
		s := draftStatement{Effect: "Allow", Action: actions[0], Resource: resourceList{bucketARN + policy.Quote(bucket)}}
		if onObjects {
			s.Resource[0] += "/" + policy.Quote(folder) + "*"
		} else if folder != "" {
			s.Condition = conditionBlock{"StringLike": {policy.S3Prefix.String(): policy.Quote(folder) + "*"}}
		}
		statements := draft{s}
		for _, action := range actions[1:] {
			statements = append(statements, draftStatement{"Allow", action, s.Resource, onlyUploads})
		}
		wider.Policy = statements.print()
		if g, err := policy.NewGrant(bucket, folder, []string{grantWords[actions[0]]}); err == nil && grantCovers(actions) {
			wider.Access, wider.Policy = g.Access, json.RawMessage(g.Document())
		}
		drafts = append(drafts, wider)
	}
	return drafts
}

// grantCovers reports whether the grant for the first action also has the second.
func grantCovers(actions []string) bool {
	return len(actions) == 1 || grantWords[actions[0]] == "write"
}

// listCommonFolders returns the folders that contain the key or prefix of each request, from the innermost. The last is "".
func listCommonFolders(denials []*nodeapi.Refusal) (folders []string) {
	keys := make([]string, len(denials))
	for i, r := range denials {
		var isObject bool
		if _, keys[i], isObject = strings.Cut(toValidUTF8(r.Resource), "/"); !isObject {
			keys[i], _ = findRecorded(r, policy.S3Prefix)
		}
	}
	first, last := slices.Min(keys), slices.Max(keys)
	for end := len(first); end > 0 && len(folders) < maxWiderDrafts; end-- {
		if first[end-1] == '/' && strings.HasPrefix(last, first[:end]) {
			folders = append(folders, first[:end])
		}
	}
	return append(folders, "")
}
