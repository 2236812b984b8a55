package api

import (
	"context"
	"reflect"
	"testing"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// withoutTenantData are the functions and interfaces of a node that the isolation test leaves out, each with the reason.
var withoutTenantData = map[string]string{
	"Store": "newWorldAs sets it", "Secrets": "newWorldAs sets it", "Tokens": "newWorldAs sets it", "History": "newWorldAs sets it", "Now": "newWorldAs sets it",
	"Cluster": "only the operator's routes use it", "Audit": "TestAnAccountsLogHasWhatConcernedIt tests it",
	"Readiness": "the node's health", "Informed": "the node's health", "Stale": "the node's health", "CertificateExpires": "the node's health",
	"Gateways": "only the operator's routes use it", "IsAuditIncomplete": "the node's health",
	"Forked": "a time", "UsageGaps": "times", "Metrics": "not a route of the API", "Console": "static files",
	"Notify": "it returns nothing", "Observe": "it returns nothing", "Used": "it returns nothing", "ForgetStored": "it returns nothing",
}

// checkNodeData fails if a node has a source of data that the test leaves empty, because a route could reveal it unnoticed.
func (s *tenantStore) checkNodeData(t *testing.T) {
	for field, value := range reflect.ValueOf(s.config).Fields() {
		isSource := value.Kind() == reflect.Func || value.Kind() == reflect.Interface
		if isSource && value.IsNil() && withoutTenantData[field.Name] == "" {
			t.Errorf("set call.Config.%s in newTenantStore, with data of each tenant, or add it to withoutTenantData", field.Name)
		}
	}
}

// addMeasurements adds what a node has of a tenant outside the replicated state: usage, the size of a bucket, and a user's requests.
func (s *tenantStore) addMeasurements(id, user, bucket string) {
	owner, now := iam.AccountID(id), iam.At(s.now())
	u, _ := s.store.View().User(owner, user)
	s.usage = append(s.usage, iam.Usage{Account: owner, Bucket: bucket, Principal: u.ARN(), Requests: 1})
	s.sizes = append(s.sizes, iam.Stored{Bucket: bucket, Account: owner, Bytes: 1000, Objects: 1, At: now})
	s.Record(iam.AccessSummary{Since: now, Principals: []iam.PrincipalAccess{{
		Principal: iam.AccessPrincipal{Ref: iam.Ref{Kind: iam.KindUser, Account: owner, Name: user}, ID: u.ID},
		Rows: []iam.AccessRow{{
			Action: "s3:GetObject", Target: iam.TargetObject, Bucket: bucket, Owner: owner, Path: "x", First: now.Day(), Last: now.Day(),
			Samples: []iam.AccessSample{{Day: now.Day(), HasPath: true, Path: "x"}},
		}},
	}}})
}

// selectUsage returns the usage of every account unless the query names one, as a node does.
func (s *tenantStore) selectUsage(_ context.Context, of iam.UsageOf) (all []iam.Usage, _ []string, _ error) {
	for _, u := range s.usage {
		if (of.Account == "" || of.Account == u.Account) && (of.Bucket == "" || of.Bucket == u.Bucket) {
			u.Hour = of.From
			all = append(all, u)
		}
	}
	return all, nil, nil
}

func (s *tenantStore) findSize(bucket string) (iam.Stored, bool) {
	for _, size := range s.sizes {
		if size.Bucket == bucket {
			return size, true
		}
	}
	return iam.Stored{}, false
}

// Record implements nodeapi.AccessSummary.
func (s *tenantStore) Record(part iam.AccessSummary) { s.accesses.Merge(part, iam.At(s.now()).Day()) }

// Select implements nodeapi.AccessSummary.
func (s *tenantStore) Select(_ context.Context, from iam.Day, wanted func(*iam.AccessPrincipal) bool) nodeapi.Traffic {
	return nodeapi.Traffic{AccessSummary: s.accesses.Select(from, wanted)}
}

// everyPrincipalActive reports a use for each principal.
type everyPrincipalActive struct{ nodeapi.Inactive }

func (everyPrincipalActive) Known(context.Context) nodeapi.LastUses {
	return nodeapi.LastUses{Of: func(iam.Ref) map[string]iam.Day { return map[string]iam.Day{"s3:GetObject": 1} }, Since: 1}
}
