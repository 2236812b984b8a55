package fleet

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	api "github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/releases"
)

const oldNode, newNode = 0, 1

// TestConflictsInAMixedClusterHaveOneEffect has an administrator change its own record in parallel, so that the calls conflict. Each
// call is then repeated with its idempotency token at a node of the other release.
func TestConflictsInAMixedClusterHaveOneEffect(t *testing.T) {
	const maxRounds = 20
	release := releases.Doorward(t)
	t.Parallel()
	s, ctx := openFilled(t, release, iam.MinimumLevel, 0), t.Context()
	s.must(s.ReplaceNode(ctx, newNode, binary(t, "doorward")))
	_, err := s.Doorward(ctx, newNode, "cluster", "wait", "--voters", "3")
	s.must(err)
	root := s.client(oldNode)
	_, _, err = api.Do(ctx, root, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: "amy"}})
	s.must(err)
	_, err = root.PutInline(ctx, api.UserNamed("amy"), "all", allowAll)
	s.must(err)
	key, _, err := root.CreateAccessKey(ctx, "amy")
	s.must(err)
	amy := sigv4.Credentials{AccessKeyID: key.ID, Secret: key.Secret}

	for _, leader := range []int{oldNode, newNode} {
		s.transferLeadership(leader)
		for first, other := range map[int]int{oldNode: newNode, newNode: oldNode} {
			before := s.countConflicts()
			for round := 0; s.countConflicts() == before; round++ {
				if round == maxRounds {
					t.Fatalf("no calls at node %d have conflicted", first)
				}
				s.repeatParallelCalls(amy, fmt.Sprintf("p%d-%d-%d-", leader, first, round), first, other)
			}
		}
	}
	until(t, s.compareReplicas)
}

// repeatParallelCalls puts policies in parallel at the first node, deletes them, and repeats the successful calls at the other node.
func (s *filled) repeatParallelCalls(amy sigv4.Credentials, prefix string, first, other int) {
	statuses := make([]int, 8)
	var calls sync.WaitGroup
	for i := range statuses {
		calls.Go(func() { statuses[i] = s.putOwnPolicy(amy, first, fmt.Sprint(prefix, i)) })
	}
	calls.Wait()
	root := s.client(first)
	for i, status := range statuses {
		if status != http.StatusOK {
			continue
		}
		name := fmt.Sprint(prefix, i)
		_, err := root.DeleteInline(s.t.Context(), api.UserNamed("amy"), name)
		s.must(err)
		if status := s.putOwnPolicy(amy, other, name); status != http.StatusOK && other == newNode { // 0.19 can report the first request's conflict
			s.t.Errorf("the retry of %s at the new node has status %d", name, status)
		}
		_, err = root.DeleteInline(s.t.Context(), api.UserNamed("amy"), name)
		if !errors.Is(err, &api.Error{Code: iam.NoSuchEntity}) {
			s.t.Errorf("the retry of %s at node %d has restored the policy (%v)", name, other, err)
		}
	}
}

// putOwnPolicy calls PutUserPolicy with the policy's name as the idempotency token, and returns the status: 200, or 409 for a conflict.
func (s *filled) putOwnPolicy(amy sigv4.Credentials, node int, name string) int {
	body := url.Values{"Action": {"PutUserPolicy"}, "Version": {"2010-05-08"}, "UserName": {"amy"}, "PolicyName": {name}, "PolicyDocument": {allowAll}}.Encode()
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.API(node)+"/", strings.NewReader(body))
	if err == nil {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		request.Header.Set("Amz-Sdk-Invocation-Id", name)
		err = sigv4.Sign(request, amy, "us-east-1", sigv4.IAM, sigv4.HexBody([]byte(body)), iam.At(time.Now()))
	}
	var response *http.Response
	if err == nil {
		response, err = http.DefaultClient.Do(request)
	}
	if err != nil {
		s.t.Error(err)
		return 0
	}
	defer response.Body.Close()
	if text, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusOK && response.StatusCode != http.StatusConflict {
		s.t.Errorf("PutUserPolicy %s at node %d: %s", name, node, text)
	}
	return response.StatusCode
}

func (s *filled) transferLeadership(node int) {
	c, ctx := s.client(node), s.t.Context()
	until(s.t, func() error {
		status, err := api.Get(ctx, c, v1.DescribeCluster)
		if err != nil || status.Leader == status.Node {
			return err
		}
		_, err = api.Change(ctx, c, v1.TransferLeadership, v1.Successor{To: status.Node})
		return errors.Join(errors.New("another node leads"), err)
	})
}

// requestsOfAmy returns the results that a replica remembers for her calls.
func requestsOfAmy(snapshot *wire.Snapshot) []wire.Request {
	return slices.DeleteFunc(snapshot.Requests, func(r wire.Request) bool { return !strings.HasSuffix(string(r.Actor), "/amy") })
}

func (s *filled) countConflicts() (conflicts int) {
	snapshot, err := s.snapshot(0)
	s.must(err)
	for _, r := range requestsOfAmy(snapshot) {
		if r.Code == iam.ConcurrentModification || r.Code == iam.EntityTemporarilyUnmodifiable {
			conflicts++
		}
	}
	return conflicts
}

// compareReplicas returns an error if the nodes differ in their records, or in the results of amy's calls.
func (s *filled) compareReplicas() error {
	first, err := s.snapshot(0)
	if err != nil {
		return err
	}
	requests := requestsOfAmy(first)
	for node := 1; node < 3; node++ {
		other, err := s.snapshot(node)
		if err != nil {
			return err
		}
		if other.Header.Sum != first.Header.Sum || other.Header.SecretSum != first.Header.SecretSum || !slices.Equal(requestsOfAmy(other), requests) {
			return fmt.Errorf("node %d differs from node 0", node)
		}
	}
	return nil
}
