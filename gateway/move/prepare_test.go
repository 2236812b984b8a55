package move

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/confine"
)

var allSettings = map[string]string{
	"versioning": "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
	"object-lock": "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>" +
		"<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Years>1</Years></DefaultRetention></Rule></ObjectLockConfiguration>",
	"encryption": "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>" +
		"</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>",
	"cors":      "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>",
	"lifecycle": "<LifecycleConfiguration><Rule><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>",
}

// prepare prepares a target for an empty source with every setting, and returns the failed settings and the remaining differences.
func prepare(t *testing.T, target *server, rules bool) string {
	t.Helper()
	source := newServer(fill(0, 0))
	source.settings = allSettings
	result := v1.Preparation{Rules: rules}
	if err := Prepare(t.Context(), source.bucket("main"), target.bucket("ceph"), &result); err != nil {
		return err.Error()
	}
	if slices.ContainsFunc(source.requests, func(r Request) bool { return r.Method != http.MethodGet }) {
		t.Errorf("the source got %+v", source.requests)
	}
	var failed []string
	for _, d := range result.Failed {
		failed = append(failed, d.Kind)
	}
	kinds, _, err := compareAll(source, target)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(failed, slices.Sorted(maps.Keys(kinds)))
}

func TestRulesAreAppliedLast(t *testing.T) {
	target := newServer(nil)
	if got := prepare(t, target, false); got != "[] [lifecycle retention]" {
		t.Errorf("before the copy: %s", got)
	}
	if !slices.ContainsFunc(target.requests, func(r Request) bool { return r.Header.Get("X-Amz-Bucket-Object-Lock-Enabled") == "true" }) {
		t.Error("the bucket was created without Object Lock")
	}
	if got := prepare(t, target, true); got != "[] []" {
		t.Errorf("after the copy: %s", got)
	}
}

func TestASettingThatTheTargetDoesNotTakeIsNamed(t *testing.T) {
	old := newServer(nil)
	old.product = compat.Ceph // release 16 would take PutBucketEncryption for CreateBucket
	if got := prepare(t, old, false); got != "[encryption] [encryption lifecycle retention]" || old.settings["encryption"] != "" {
		t.Errorf("an unsupported setting: %s", got)
	}
	for _, status := range []int{200, 400, 501} {
		target := newServer(nil)
		target.intercept = func(_ int, r Request) (*confine.Response, error) {
			if r.Method == http.MethodPut && r.Query.Has("versioning") {
				return new(respond(status, "")), nil
			}
			return nil, nil
		}
		if got := prepare(t, target, false); got != "[versioning] [lifecycle retention versioning]" {
			t.Errorf("a setting that is dropped with status %d: %s", status, got)
		}
	}
}

func TestPreparationReplacesNothing(t *testing.T) {
	target := newServer(fill(1, 0))
	if got := prepare(t, target, false); !strings.Contains(got, "already has a bucket") || len(target.settings) > 0 {
		t.Errorf("a bucket with objects: %s, %v", got, target.settings)
	}
	const own = "<LifecycleConfiguration><Rule/><Rule/></LifecycleConfiguration>"
	target = newServer(fill(0, 0))
	target.settings["lifecycle"] = own
	if got := prepare(t, target, true); !strings.HasPrefix(got, "[lifecycle]") || target.settings["lifecycle"] != own {
		t.Errorf("a bucket with rules: %s, %v", got, target.settings)
	}
}

func TestATargetThatMayHaveOldVersionsIsRejected(t *testing.T) {
	for document, want := range map[string]string{
		"<ListVersionsResult><Version><Key>a</Key></Version></ListVersionsResult>":           "old versions",
		"<ListVersionsResult><DeleteMarker><Key>a</Key></DeleteMarker></ListVersionsResult>": "old versions",
		"<ListVersionsResult><IsTruncated>true</IsTruncated></ListVersionsResult>":           "old versions",
		"<ListBucketResult/>": "list the versions",
		"<Error/>":            "list the versions",
	} {
		target := newServer(fill(0, 0))
		target.intercept = func(_ int, r Request) (*confine.Response, error) {
			if r.Query.Has("versions") {
				return new(respond(200, document)), nil
			}
			return nil, nil
		}
		if got := prepare(t, target, false); !strings.Contains(got, want) || len(target.settings) > 0 {
			t.Errorf("%s: got %s and the settings %v, want %q and none", document, got, target.settings, want)
		}
	}
}
