package compat

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/internal/manual"
)

// TestBackendReference prints the table of backends into the manual.
func TestBackendReference(t *testing.T) {
	var page strings.Builder
	page.WriteString("Every S3 server gets the core operations: " + operationNames(s3.CoreOperations) + ".\n\n| group | operations | headers that are honored |\n|---|---|---|\n")
	var groupNames []string
	for name := range groups {
		groupNames = append(groupNames, name)
	}
	slices.Sort(groupNames)
	for _, name := range groupNames {
		var operations []s3.Operation
		var headers []string
		for _, s := range groups[name] {
			if s.features == Routing {
				operations = append(operations, s.operations...)
			}
			headers = append(headers, map[Feature][]string{SSES3: {"`x-amz-server-side-encryption: AES256`"}, BucketTags: {"`Tags` in the body of CreateBucket"},
				MFADelete: {"`MfaDelete` in the body of PutBucketVersioning"}}[s.features]...)
			for _, d := range Demands {
				if d.needs.features == s.features {
					headers = append(headers, "`"+strings.ToLower(d.Header)+"`")
				}
			}
		}
		fmt.Fprintf(&page, "| `%s` | %s | %s |\n", name, operationNames(operations), strings.Join(headers, ", "))
	}
	page.WriteString("\n| S3 server | groups | in addition |\n|---|---|---|\n| Amazon S3 | all | all operations |\n")
	var products []Product
	for name := range backends {
		products = append(products, name)
	}
	slices.SortFunc(products, func(a, b Product) int { return cmp.Compare(strings.ToLower(string(a)), strings.ToLower(string(b))) })
	for _, name := range slices.DeleteFunc(products, func(p Product) bool { return p == AmazonS3 || p == AmazonLike }) {
		var releases []int
		for _, s := range backends[name] {
			releases = append(releases, s.release)
		}
		slices.Sort(releases)
		var before Set
		for _, release := range slices.Compact(releases) {
			var now Set
			now.add(release, backends[name]...)
			title := string(name)
			if release > 0 {
				title += " " + formatRelease(name, release) + " adds"
			}
			whole, rest := describeAdditions(groupNames, before, now)
			if len(whole)+len(rest) > 0 {
				fmt.Fprintf(&page, "| %s | %s | %s |\n", title, strings.Join(whole, ", "), strings.Join(rest, ", "))
			}
			before = now
		}
	}
	manual.Part(t, "../../docs/reference/gateway-operations.md", "backends", page.String())
}

// TestBehaviorReference prints into the manual how each server treats keys, checksums and payload hashes.
func TestBehaviorReference(t *testing.T) {
	table := "| S3 server | `exact_keys` | `trailing_checksums` | `payload_verification` | reserved key segments, which get 400 |\n|---|---|---|---|---|\n"
	for _, p := range listProducts() {
		var reserved []string
		for _, segment := range profiles[p].segments {
			reserved = append(reserved, "`"+segment+"`")
		}
		for _, suffix := range profiles[p].suffixes {
			reserved = append(reserved, "`*"+suffix+"`")
		}
		table += formatRow(p,
			describeSupport(p, func(b Behavior) bool { return b.ExactKeys }),
			describeSupport(p, func(b Behavior) bool { return b.Checksums }),
			describeSupport(p, func(b Behavior) bool { return b.VerifiesPayload }),
			strings.Join(reserved, ", "))
	}
	manual.Part(t, "../../docs/reference/gateway.md", "behaviors", table)
}

// TestConditionReference prints into the manual which conditional writes each server honors.
func TestConditionReference(t *testing.T) {
	operations := []s3.Operation{s3.OpPutObject, s3.OpCompleteMultipartUpload, s3.OpCopyObject, s3.OpDeleteObject, s3.OpDeleteObjects}
	table := "| S3 server | " + strings.ReplaceAll(operationNames(operations), ", ", " | ") + " | size or time on DeleteObject |\n"
	table += strings.Repeat("|---", len(operations)+2) + "|\n"
	for _, p := range listProducts() {
		var cells []string
		for _, operation := range operations {
			cells = append(cells, describeSupport(p, func(b Behavior) bool { return b.Supports.Has(operation, Preconditions) }))
		}
		cells = append(cells, describeSupport(p, func(b Behavior) bool { return b.Supports.Has(s3.OpDeleteObject, SizeAndTime) }))
		table += formatRow(p, cells...)
	}
	manual.Part(t, "../../docs/reference/gateway.md", "conditions", table)
}

// listProducts returns the servers in alphabetical order, and then those that are not identified.
func listProducts() []Product {
	products := slices.DeleteFunc(Products(), func(p Product) bool { return !p.IsIdentified() })
	slices.SortFunc(products, func(a, b Product) int { return cmp.Compare(strings.ToLower(string(a)), strings.ToLower(string(b))) })
	return append(products, AmazonLike, Unknown)
}

// describeSupport returns "yes", "no", or the first release of a server that has a property.
func describeSupport(p Product, has func(Behavior) bool) string {
	if has(p.Behavior(0)) {
		return "yes"
	}
	releases := []int{cephChecksums}
	for _, s := range backends[p] {
		releases = append(releases, s.release)
	}
	slices.Sort(releases)
	for _, release := range releases {
		if has(p.Behavior(release)) {
			return "since " + formatRelease(p, release)
		}
	}
	return "no"
}

func formatRelease(p Product, release int) string {
	if p == SeaweedFS {
		return fmt.Sprintf("%d.%02d", release/100, release%100)
	}
	return fmt.Sprint(release)
}

func formatRow(p Product, cells ...string) string {
	return "| " + string(p) + " | " + strings.Join(cells, " | ") + " |\n"
}

// describeAdditions returns the groups that now completes, and its other operations and features that are new.
func describeAdditions(groupNames []string, before, now Set) (whole, rest []string) {
	includes := func(c Set, group []support) bool {
		with := c
		with.add(0, group...)
		return with == c
	}
	shown := before
	for _, name := range groupNames {
		if includes(now, groups[name]) && !includes(before, groups[name]) {
			whole = append(whole, "`"+name+"`")
			shown.add(0, groups[name]...)
		}
	}
	added := func(f Feature) []s3.Operation {
		return slices.DeleteFunc(allOperations(), func(o s3.Operation) bool { return now[o]&^shown[o]&f == 0 })
	}
	if operations := added(Routing); len(operations) > 0 {
		rest = append(rest, operationNames(operations))
	}
	for _, name := range groupNames {
		for _, s := range groups[name] {
			if operations := added(s.features); s.features != Routing && len(operations) > 0 {
				rest = append(rest, "headers of `"+name+"` ("+operationNames(operations)+")")
			}
		}
	}
	return whole, rest
}

func operationNames(operations []s3.Operation) string {
	var names []string
	for _, o := range operations {
		names = append(names, o.Name())
	}
	return strings.Join(names, ", ")
}
