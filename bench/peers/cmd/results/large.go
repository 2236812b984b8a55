package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/bench/stores"
)

// largeSite is a node with provisioned users, of whom half are in one group, and a bucket policy that names some.
type largeSite struct {
	*page
	store        *stores.Store
	admin        *client.Client
	size         int // users
	token, group string
	ids          []string
	members      atomic.Int64
	saves        int // of the policy with home folders
}

// largeSection measures the node's CPU time for calls on large records, at two sizes.
func largeSection(p *page) error {
	size := 20_000
	if p.short {
		size = 4000
	}
	return p.withLargeSite(size, func(large *largeSite) error {
		return p.withLargeSite(size/10, func(usual *largeSite) error { return p.compareSizes(large, usual) })
	})
}

func (p *page) compareSizes(sites ...*largeSite) error {
	table := p.figures.Add("large")
	for _, row := range []struct {
		name  string
		count int // of the operations in one call
		call  func(*largeSite) error
	}{
		{"SCIM, adding a member", 1, func(s *largeSite) error { return s.addMembers(1) }},
		{"the same, 16 at once", 16, func(s *largeSite) error { return s.addMembers(16) }},
		{"history, a change of the bucket policy", 1, (*largeSite).readHistory},
		{"check of that policy", 1, (*largeSite).checkPolicy},
		{"a page of the access review", 1, (*largeSite).review},
		{"AssumeRole, a Deny with up to 100 actions and 29 conditions", 1, (*largeSite).assumeWithDeny},
		{"a bucket policy with up to 380 home folders", 1, (*largeSite).saveHomeFolders},
	} {
		var contestants []contestant
		for i, s := range sites {
			contestants = append(contestants, contestant{[]string{"tenfold", "usual"}[i], func() (float64, error) {
				took, err := timePerCall(func() (time.Duration, error) { return s.store.ReadCPUTime(0) }, 4, func(int) error { return row.call(s) })
				return took / float64(row.count), err
			}})
		}
		figures, err := p.alternate(5, report.Nanoseconds, contestants...)
		if err != nil {
			return fmt.Errorf("%s: %w", row.name, err)
		}
		table.Row(row.name, figures...)
	}
	return nil
}

func (p *page) withLargeSite(size int, use func(*largeSite) error) error {
	return p.withNode(func(store *stores.Store, admin *client.Client) error {
		s := &largeSite{page: p, store: store, admin: admin, size: size, ids: make([]string, size)}
		if err := s.provision(); err != nil {
			return err
		}
		for _, users := range []int{s.named() - 1, s.named()} {
			if _, err := admin.PutBucketPolicy(p.ctx, "teams", teamPolicy(users)); err != nil {
				return err
			}
		}
		return use(s)
	})
}

// named is the number of users in the bucket policy.
func (s *largeSite) named() int { return s.size / 200 }

func teamPolicy(users int) string {
	statements := make([]string, users)
	for n := range statements {
		statements[n] = fmt.Sprintf(`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:user/scim/u%d"},"Action":["s3:GetObject","s3:PutObject"],"Resource":"arn:aws:s3:::teams/u%[1]d/*"}`, n)
	}
	return `{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`
}

func (s *largeSite) provision() error {
	var created struct{ Token string }
	if _, err := s.admin.JSON(s.ctx, http.MethodPost, "/v1/scim/token", struct{}{}, &created); err != nil {
		return err
	}
	s.token = created.Token
	err := load.Plan{Workers: 16, Calls: uint64(s.size), For: time.Hour}.Run(s.ctx, func(_ int, n uint64) (err error) {
		s.ids[n], err = s.callSCIM(http.MethodPost, "/Users", map[string]any{"userName": fmt.Sprint("u", n)})
		return err
	}).Err
	if err != nil {
		return err
	}
	s.members.Store(int64(s.size / 2))
	s.group, err = s.callSCIM(http.MethodPost, "/Groups?excludedAttributes=members", map[string]any{"displayName": "staff", "members": s.ids[:s.size/2]})
	return err
}

// callSCIM returns the ID of the resource in the response, if there is one.
func (s *largeSite) callSCIM(method, path string, body any) (id string, _ error) {
	text, err := json.Marshal(body)
	if err != nil {
		return "", err
	}
	r, err := http.NewRequestWithContext(s.ctx, method, s.store.Nodes[0].API+"/scim/v2"+path, bytes.NewReader(text))
	if err != nil {
		return "", err
	}
	r.Header.Set("Authorization", "Bearer "+s.token)
	response, err := scimClient.Do(r)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	var resource struct{ ID, Detail string }
	if err := json.NewDecoder(response.Body).Decode(&resource); err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		return "", fmt.Errorf("%s %s: %s: %s", method, path, response.Status, resource.Detail)
	}
	return resource.ID, nil
}

var scimClient = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 16}}

// addMembers adds users concurrently, each with its own request.
func (s *largeSite) addMembers(count int) error {
	return load.Plan{Workers: count, Calls: uint64(count), For: time.Hour}.Run(s.ctx, func(int, uint64) error {
		operation := map[string]any{"op": "add", "path": "members", "value": s.ids[s.members.Add(1)-1]}
		_, err := s.callSCIM(http.MethodPatch, "/Groups/"+s.group, map[string]any{"Operations": []any{operation}})
		return err
	}).Err
}

func (s *largeSite) readHistory() error {
	var history v1.History
	_, err := s.admin.JSON(s.ctx, http.MethodGet, "/v1/history?about=bucket/teams&MaxItems=1", nil, &history)
	return checkCount(len(history.Changes), 1, err)
}

func (s *largeSite) checkPolicy() error {
	remarks, _, err := client.Do(s.ctx, s.admin, v1.CheckPolicy, v1.Draft{Kind: "bucket", Document: teamPolicy(s.named()), Replaces: teamPolicy(s.named() - 1)})
	if err == nil && remarks.Change == nil {
		err = fmt.Errorf("no comparison: %s", remarks.Problem)
	}
	return err
}

func (s *largeSite) review() error {
	var page v1.Review
	_, err := s.admin.JSON(s.ctx, http.MethodGet, "/v1/access-review?MaxItems=100", nil, &page)
	return checkMinCount(len(page.Access), 100, err)
}

// joinNumbered joins copies of a text, in which # is the number of the copy.
func joinNumbered(count int, text string) string {
	list := make([]string, count)
	for n := range list {
		list[n] = strings.ReplaceAll(text, "#", strconv.Itoa(n))
	}
	return strings.Join(list, ",")
}

// assumeWithDeny passes a session policy that the node must check for each pair of an action and a condition.
func (s *largeSite) assumeWithDeny() error {
	document := `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":[` + joinNumbered(s.named(), `"s3:*e*"`) +
		`],"Resource":"*","Condition":{"StringEquals":{` + joinNumbered(max(1, s.named()*29/100), `"s3:ExistingObjectTag/#":"a"`) + `}}}]}`
	_, _, err := s.admin.AssumeRole(s.ctx, client.AssumeRole{Name: "job", Policy: document})
	return err
}

// saveHomeFolders alternates between two actions, so that each call changes the policy.
func (s *largeSite) saveHomeFolders() error {
	s.saves++
	action := []string{"s3:GetObject", "s3:PutObject"}[s.saves%2]
	_, err := s.admin.PutBucketPolicy(s.ctx, "shared", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"000000000000"},"Action":"`+action+
		`","Resource":[`+joinNumbered(s.named()*38/10, `"arn:aws:s3:::shared/project#/${aws:username}/*"`)+`]}]}`)
	return err
}
