package policy

import (
	"slices"
	"strings"
)

// permissions are the actions that one access word allows.
type permissions struct {
	locate     []string // on the bucket; the same for every word
	settings   []string // on the bucket; they return no key
	list       []string // on the bucket, restricted to the folder by s3:prefix
	listBucket []string // on the bucket, but not in a folder's grant: s3:prefix cannot restrict these
	objects    []string
	uploads    []string // on objects, but only as part of an upload or copy
}

// locateActions includes s3:ListAllMyBuckets on the bucket's own ARN. The gateway then shows this bucket in ListBuckets.
// Other S3 servers authorize ListBuckets on "*" and would show every bucket's name, so there it allows nothing.
var locateActions = []string{"s3:GetBucketLocation", "s3:ListAllMyBuckets"}

// grantPermissions cover what common tools need. A write grant cannot change the tags of an existing object, because other
// policies may deny or allow access by those tags.
var grantPermissions = map[string]permissions{
	"read": {
		locate: locateActions, settings: []string{"s3:GetBucketObjectLockConfiguration", "s3:GetBucketVersioning"},
		list: []string{"s3:ListBucket"}, listBucket: []string{"s3:ListBucketMultipartUploads"},
		objects: []string{"s3:GetObject", "s3:GetObjectTagging"},
	},
	"write": {
		locate: locateActions, objects: []string{"s3:AbortMultipartUpload", "s3:ListMultipartUploadParts", "s3:PutObject"},
		uploads: []string{"s3:PutObjectTagging"},
	},
	"delete":   {locate: locateActions, objects: []string{"s3:DeleteObject"}},
	"versions": {locate: locateActions, list: []string{"s3:ListBucketVersions"}, objects: []string{"s3:GetObjectVersion", "s3:GetObjectVersionTagging"}},
}

// legacyPermissions are those of the grants that earlier releases stored, and of folder links. They never change.
var legacyPermissions = map[string]permissions{
	"read":     {locate: locateActions[:1], list: []string{"s3:ListBucket"}, objects: []string{"s3:GetObject"}},
	"write":    {locate: locateActions[:1], objects: []string{"s3:AbortMultipartUpload", "s3:ListMultipartUploadParts", "s3:PutObject"}},
	"delete":   {locate: locateActions[:1], objects: []string{"s3:DeleteObject"}},
	"versions": {locate: locateActions[:1], list: []string{"s3:ListBucketVersions"}, objects: []string{"s3:GetObjectVersion"}},
}

// LocateSid names the first statement of a grant. A suggested policy uses it too, followed by a number if it has several such statements.
const LocateSid = "Locate"

// Document returns the policy that allows this grant and nothing else. Bucket and folder names are literal text in it.
func (g Grant) Document() string { return g.render(grantPermissions) }

// IsUnedited reports whether a stored policy is the grant's document in this or an earlier release, ignoring white space.
func (g Grant) IsUnedited(stored string) bool {
	text := normalize(stored)
	return text == g.Document() || text == g.render(legacyPermissions)
}

// IsLegacy reports whether a stored policy is the grant's document as earlier releases wrote it, ignoring white space.
func (g Grant) IsLegacy(stored string) bool { return normalize(stored) == g.render(legacyPermissions) }

// RecognizeGrant returns the grant whose only inline policy has this name and document, ignoring white space. A document of an
// earlier release is not recognized, because it allows less.
func RecognizeGrant(name, stored string) (Grant, bool) {
	rest, isNamed := strings.CutPrefix(name, "grant-")
	if !isNamed {
		return Grant{}, false
	}
	access, _, _ := strings.Cut(rest, "@")
	path, _ := LinkedBy(stored)
	bucket, prefix, _ := strings.Cut(path, "/")
	g, err := NewGrant(bucket, prefix, []string{access})
	g.Expires = Ends(stored)
	return g, err == nil && g.name(access) == name && g.Document() == normalize(stored)
}

func normalize(stored string) string { return string(Print(ParseStored([]byte(stored), Identity))) }

// render prints the grant's policy with the actions of a table.
func (g Grant) render(table map[string]permissions) string {
	return g.renderFolder(table, Quote(g.Prefix))
}

// renderFolder is render for a folder in policy syntax, which replaces the grant's prefix.
func (g Grant) renderFolder(table map[string]permissions, folder string) string {
	return printStatements(g.buildStatements(table, folder))
}

func printStatements(statements []Statement) string {
	return string(Print(&Document{Version: Text{Value: Version2012}, Statements: statements}))
}

func (g Grant) buildStatements(table map[string]permissions, folder string) []Statement {
	g.Prefix = folder
	all := g.collect(table)
	bucket, prefix := bucketARN+Quote(g.Bucket), folder+"*"
	statements := []Statement{newAllow(LocateSid, bucket, slices.Concat(all.locate, all.settings)...)}
	if len(all.list) > 0 {
		list := newAllow("List", bucket, all.list...)
		if g.Prefix != "" {
			list.Conditions = []Condition{{Operator: Operator{Comparison: StringLike}, Key: Text{Value: S3Prefix.String()}, Values: newTexts(prefix)}}
		}
		statements = append(statements, list)
	}
	statements = append(statements, newAllow("Use", bucket+"/"+prefix, all.objects...))
	if len(all.uploads) > 0 {
		tag := newAllow("TagUploads", bucket+"/"+prefix, all.uploads...)
		tag.Conditions = []Condition{{Operator: Operator{Comparison: Null}, Key: Text{Value: S3ObjectCreationOperation.String()}, Values: newTexts("false")}}
		statements = append(statements, tag)
	}
	if g.Expires != "" {
		for i := range statements {
			statements[i].Conditions = append(statements[i].Conditions, newExpiryCondition(g.Expires))
		}
	}
	return statements
}

// collect merges the permissions of the grant's access words. The result's list includes listBucket where that applies.
func (g Grant) collect(table map[string]permissions) (all permissions) {
	for _, a := range Accesses {
		if !slices.Contains(g.Access, a.Name) {
			continue
		}
		p := table[a.Name]
		all.locate, all.settings = p.locate, append(all.settings, p.settings...)
		all.list = append(all.list, p.list...)
		if g.Prefix == "" {
			all.list = append(all.list, p.listBucket...)
		}
		all.objects, all.uploads = append(all.objects, p.objects...), append(all.uploads, p.uploads...)
	}
	return all
}

func newAllow(sid, resource string, actions ...string) Statement {
	at := Position{1, 1} // only elements with a position are printed
	return Statement{Sid: Text{Value: sid}, Actions: Entries{Pos: at, List: newTexts(actions...)}, Resources: Entries{Pos: at, List: newTexts(resource)}}
}

func newTexts(values ...string) (list []Text) {
	for _, value := range values {
		list = append(list, Text{Value: value})
	}
	return list
}
