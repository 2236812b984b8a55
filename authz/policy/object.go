package policy

import "strings"

// LinkDocument returns the policy that allows only the download of the object at a path such as photos/2026/a.jpg. A path
// with a trailing slash is a folder, whose objects can be downloaded and listed.
func LinkDocument(path string) string {
	bucket, prefix, _ := strings.Cut(path, "/")
	if strings.HasSuffix(path, "/") {
		return Grant{Bucket: bucket, Prefix: prefix, Access: []string{"read"}}.render(legacyPermissions)
	}
	statement := newAllow("Link", bucketARN+Quote(path), "s3:GetObject")
	return string(Print(&Document{Version: Text{Value: Version2012}, Statements: []Statement{statement}}))
}

// LinkedBy returns the path from which [LinkDocument] built a policy.
func LinkedBy(document string) (path string, ok bool) {
	d := ParseStored([]byte(document), Identity)
	if len(d.Statements) == 0 || len(d.Statements[len(d.Statements)-1].Resources.List) != 1 {
		return "", false
	}
	pattern := ParsePattern(d.Statements[len(d.Statements)-1].Resources.List[0].Value, true, d.HasVariables())
	var text strings.Builder
	for i, part := range pattern {
		switch {
		case part.Kind == Literal:
			text.WriteString(part.Text)
		case part.Kind != Any || i < len(pattern)-1 || !strings.HasSuffix(text.String(), "/"):
			return "", false
		}
	}
	return strings.CutPrefix(text.String(), bucketARN)
}

// LinkedBucket returns the bucket of the path that [LinkedBy] returns, or "" if there is no such path.
func LinkedBucket(document string) string {
	path, ok := LinkedBy(document)
	if !ok {
		return ""
	}
	bucket, _, _ := strings.Cut(path, "/")
	return bucket
}
