package archtest

import (
	"go/ast"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// readErrorText lists the files that search the text of an error, each with its source. Doorward's own errors have an iam.Reason.
var readErrorText = map[string]string{
	"api/call/request.go":       "encoding/json",
	"api/entity/provider.go":    "net and crypto/tls, to quote them",
	"api/notify/post.go":        "net/http",
	"cluster/peer/proposals.go": "net/rpc",
	"cluster/pki/files.go":      "crypto/tls",
	"gateway/ownkey.go":         "S3 servers",
	"iam/released/reason.go":    "released builds of Doorward",
	"internal/textfile/json.go": "encoding/json",
}

var (
	searchesText = regexp.MustCompile(`^strings\.(Contains|HasPrefix|HasSuffix|Index|EqualFold|Cut)|\.(MatchString|FindString)`)
	isErrorText  = regexp.MustCompile(`\.Error\(\)|\.Message\b|^(string\()?(message|said)\)?$`)
)

func TestNoCodeDecidesByTheTextOfDoorwardsErrors(t *testing.T) {
	for _, f := range sources(t) {
		path := strings.TrimPrefix(filepath.ToSlash(f.path), "../../")
		if readErrorText[path] != "" || path == "cluster/gossip/gossip.go" { // whose messages are not errors
			continue
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			if c, ok := n.(*ast.CallExpr); ok && len(c.Args) > 0 && searchesText.MatchString(types.ExprString(c.Fun)) && isErrorText.MatchString(types.ExprString(c.Args[0])) {
				t.Errorf("%s: %s: give the error an iam.Reason, and compare that", path, types.ExprString(c))
			}
			return true
		})
	}
}
