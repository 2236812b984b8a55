package call

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/internal/cache"
	"github.com/doorward/doorward/internal/subprocess"
)

func numberedPolicy(n, statements int) string {
	statement := fmt.Sprintf(`,{"Effect":"Allow","Action":["s3:GetObject","s3:PutObject"],"Resource":"arn:aws:s3:::project-%d/*"}`, n)
	return `{"Version":"2012-10-17","Statement":[` + strings.Repeat(statement, statements)[1:] + `]}`
}

func TestEachPolicyIsParsedOnceForEachKind(t *testing.T) {
	t.Parallel()
	node := &Node{documents: cache.New[*policy.Document](documentBytes)}
	parsed := map[*policy.Document]bool{}
	const policies = 3000
	for turn := range 2 * policies {
		for _, kind := range []policy.Kind{policy.Identity, policy.Boundary} {
			parsed[node.Document(kind, numberedPolicy(turn%policies, 4))] = true
		}
	}
	if len(parsed) != 2*policies {
		t.Errorf("%d policies of two kinds were parsed %d times", policies, len(parsed))
	}
}

func TestParsedPoliciesStayWithinTheirBudget(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	node := &Node{documents: cache.New[*policy.Document](documentBytes)}
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	for n := range 1000 {
		text := numberedPolicy(n, 150)
		request := text + strings.Repeat(" ", 100_000)
		node.Document(policy.Identity, request[:len(text)])
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if used := after.HeapAlloc - before.HeapAlloc; used > documentBytes || used < documentBytes/2 {
		t.Errorf("the heap has grown by %d bytes, and the budget is %d", used, documentBytes)
	}
	runtime.KeepAlive(node)
}
