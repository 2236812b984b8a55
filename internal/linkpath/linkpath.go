// Package linkpath builds and parses the paths under which a gateway serves links to objects and folders.
//
// Such a path is /-/TOKEN/BUCKET/KEY; no bucket is called "-". The token contains the id of the link's access key and a
// random value, and the key's secret is the hash of the token. So a gateway can authorize the request with that key, read
// access to the store does not reveal the path, and the keys of users are not valid tokens.
package linkpath

import (
	"crypto/sha256"
	"encoding/base32"
	"encoding/base64"
	"regexp"
	"strings"

	"github.com/doorward/doorward/iam"
)

const prefix = "/-/"

// Entropy is the number of random bytes in a token.
const Entropy = 20

var token = regexp.MustCompile(`^(AKIA[A-Z2-7]{16})\.[A-Z2-7]{32}$`)

// New returns the path prefix of a link, to which the object's path is appended, and the secret for the link's access key.
func New(key iam.AccessKeyID, random [Entropy]byte) (begins, secret string) {
	text := string(key) + "." + base32.StdEncoding.EncodeToString(random[:])
	return prefix + text, secretOf(text)
}

func secretOf(token string) string {
	sum := sha256.Sum256([]byte("doorward link " + token))
	return base64.StdEncoding.EncodeToString(sum[:])
}

// Parse returns the access key and secret of a link, and the requested path as it was sent. It returns false if the path is
// not a link.
func Parse(path string) (key iam.AccessKeyID, secret, rest string, is bool) {
	path, is = strings.CutPrefix(path, prefix)
	if !is {
		return "", "", "", false
	}
	text, _, _ := strings.Cut(path, "/")
	found := token.FindStringSubmatch(text)
	if found == nil {
		return "", "", "", false
	}
	return iam.AccessKeyID(found[1]), secretOf(text), path[len(text):], true
}
