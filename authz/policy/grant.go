package policy

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// Access is an access word, which names one kind of access in a grant.
type Access struct {
	Name        string `json:"name"`
	Description string `json:"description"`
}

// Accesses lists the valid access words.
var Accesses = []Access{
	{"read", "list and download"},
	{"write", "upload and overwrite objects"},
	{"delete", "delete objects, but not earlier versions"},
	{"versions", "list and download earlier versions and deleted objects"},
}

// Grant is access to a bucket, or to one folder in it.
type Grant struct {
	Bucket string
	// Prefix is the folder; empty means the whole bucket.
	Prefix string
	// Access contains names from [Accesses].
	Access []string
	// Expires is the expiration time, such as 2027-01-31T18:00:00Z; empty means no expiration.
	Expires string
}

// NewGrant validates a requested grant. It adds a missing trailing slash to the prefix, so that access to ann does not
// include anna.
func NewGrant(bucket, prefix string, access []string) (Grant, error) {
	g := Grant{Bucket: bucket, Prefix: prefix}
	if err := CheckBucket(bucket); err != nil {
		return g, err
	}
	switch {
	case strings.HasPrefix(prefix, "/"):
		return g, fmt.Errorf("prefix %q begins with a slash: write it as in 2026/photos/, or leave it out for the whole bucket", prefix)
	case len(prefix) > 1000 || !utf8.ValidString(prefix) || strings.ContainsFunc(prefix, func(r rune) bool { return r < ' ' || r == 0x7f }):
		return g, fmt.Errorf("prefix %.40q is not a valid key prefix: it can have at most 1000 bytes of UTF-8, without control characters", prefix)
	case prefix != "" && !strings.HasSuffix(prefix, "/"):
		g.Prefix += "/"
	}
	for _, a := range Accesses {
		if slices.Contains(access, a.Name) {
			g.Access = append(g.Access, a.Name)
		}
	}
	for _, name := range access {
		if !slices.Contains(g.Access, name) {
			return g, fmt.Errorf("access %q is not known: use one or more of %s", name, strings.Join(accessNames(), ", "))
		}
	}
	if len(g.Access) == 0 {
		return g, errors.New("no access is specified: use one or more of " + strings.Join(accessNames(), ", "))
	}
	return g, nil
}

// ParseGrant reads a grant such as s3://photos/2026/=read,write. The access follows the last equals sign, so a folder can have others.
func ParseGrant(text string) (Grant, error) {
	rest, hasScheme := strings.CutPrefix(text, "s3://")
	path, access, hasAccess := strings.CutLast(rest, "=")
	if !hasScheme || !hasAccess {
		return Grant{}, errors.New("a grant has the form s3://BUCKET/FOLDER/=PERMISSIONS, such as s3://photos/2026/=read,write")
	}
	if strings.Contains(path, "s3://") {
		return Grant{}, errors.New("it has several folders: repeat the flag for each")
	}
	bucket, prefix, _ := strings.Cut(path, "/")
	return NewGrant(bucket, prefix, strings.Split(access, ","))
}

func accessNames() (names []string) {
	for _, a := range Accesses {
		names = append(names, a.Name)
	}
	return names
}

// Path returns the grant's target as users write it: BUCKET or BUCKET/PREFIX/.
func (g Grant) Path() string {
	if g.Prefix == "" {
		return g.Bucket
	}
	return g.Bucket + "/" + g.Prefix
}

// InlinePolicy is a named inline policy of a user, group or role.
type InlinePolicy struct {
	Name     string `json:"name"`
	Document string `json:"document"`
}

// Inline returns one inline policy for each access word, so that each can be revoked separately. The name describes what the
// policy allows, and is the same for equal grants.
func (g Grant) Inline() (policies []InlinePolicy) {
	for _, access := range g.Access {
		one := Grant{g.Bucket, g.Prefix, []string{access}, g.Expires}
		policies = append(policies, InlinePolicy{one.name(access), one.Document()})
	}
	return policies
}

// plainPrefix matches the prefixes that can appear in an inline policy's name once their slashes are replaced.
var plainPrefix = regexp.MustCompile(`^[A-Za-z0-9_./-]*$`)

// maxName is the maximum length of an inline policy's name.
const maxName = 128

// name returns a name such as grant-read@photos+2026+. A folder that does not fit this form is replaced by its hash, without
// a trailing plus sign.
func (g Grant) name(access string) string { return g.nameAfter("grant-" + access) }

func (g Grant) nameAfter(kind string) string {
	name := kind + "@" + g.Bucket
	whole := name
	if g.Prefix != "" {
		whole += "+" + strings.ReplaceAll(g.Prefix, "/", "+")
	}
	if plainPrefix.MatchString(g.Prefix) && len(whole) <= maxName {
		return whole
	}
	sum := sha256.Sum256([]byte(g.Bucket + "/" + g.Prefix))
	return name[:min(len(name), maxName-33)] + "+" + hex.EncodeToString(sum[:16])
}
