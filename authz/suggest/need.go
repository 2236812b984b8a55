package suggest

import (
	"cmp"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
)

// Need is an action on a path that the principal needs.
type Need struct {
	// AccessRow has no samples. Without a target, the resource is unknown.
	iam.AccessRow
	// IsImplied is set if the action was not used, but belongs to one that was.
	IsImplied bool
	// IsCovered is set if the principal's own policies allow some of it. Otherwise a bucket policy allows it, or it is now denied.
	IsCovered bool
}

// uploadActions are what a client needs once an upload is large, or fails.
var uploadActions = []string{"s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"}

// listNeeds widens the rows to what the next run of the same job needs. It never widens beyond a bucket.
func listNeeds(in Input) (needs []Need) {
	for _, access := range in.Summary {
		for _, row := range access.Rows {
			n := Need{AccessRow: iam.AccessRow{
				Action: row.Action, Target: row.Target, Bucket: row.Bucket, Path: row.Path, IsPrefix: row.IsPrefix, First: row.First, Last: row.Last,
			}}
			n.widen(in.Identity.Username())
			needs = append(needs, n)
		}
	}
	written := slices.DeleteFunc(slices.Clone(needs), func(n Need) bool { return n.Action != "s3:PutObject" })
	for i := range needs { // a client reads back the files that it writes, whatever their names
		n := &needs[i]
		if n.Target == iam.TargetObject && slices.ContainsFunc(written, func(w Need) bool { return w.Bucket == n.Bucket && strings.HasPrefix(n.Path, w.Path) }) {
			n.widenToFolder()
		}
	}
	for _, n := range written {
		for _, n.Action = range uploadActions {
			n.IsImplied = true
			needs = append(needs, n)
		}
	}
	for action, day := range in.OtherActions {
		needs = append(needs, Need{AccessRow: iam.AccessRow{Action: action, Last: day}})
	}
	return mergeNeeds(needs)
}

// widen extends a path to the user's home folder, or else to its own folder. An object that is only read, and a listing at the root of
// a bucket, remain exact.
func (n *Need) widen(user string) {
	if n.Target != iam.TargetObject && n.Target != iam.TargetListing {
		return
	}
	switch home := strings.Index("/"+n.Path, "/"+user+"/"); {
	case user != "" && home >= 0:
		n.Path, n.IsPrefix = n.Path[:home+len(user)+1], true
	case n.Target == iam.TargetObject && !strings.HasPrefix(n.Action, "s3:Get"), n.Target == iam.TargetListing && strings.Contains(n.Path, "/"):
		n.widenToFolder()
	}
}

func (n *Need) widenToFolder() {
	if !n.IsPrefix {
		n.Path, n.IsPrefix = n.Path[:strings.LastIndexByte(n.Path, '/')+1], true
	}
}

// shortenNeeds cuts the paths to a number of folders.
func shortenNeeds(needs []Need, depth int) []Need {
	for i := range needs {
		if n := &needs[i]; n.Target == iam.TargetObject || n.Target == iam.TargetListing {
			if segments := strings.SplitAfter(n.Path, "/"); len(segments) > depth {
				n.Path, n.IsPrefix = strings.Join(segments[:depth], ""), true
			}
		}
	}
	return mergeNeeds(needs)
}

// mergeNeeds sorts needs, and merges each into a wider one if there is one.
func mergeNeeds(needs []Need) (merged []Need) {
	compareGroups := func(a, b *Need) int {
		return cmp.Or(strings.Compare(a.Bucket, b.Bucket), cmp.Compare(a.Target, b.Target), strings.Compare(a.Action, b.Action))
	}
	slices.SortFunc(needs, func(a, b Need) int {
		if order := cmp.Or(compareGroups(&a, &b), strings.Compare(a.Path, b.Path)); order != 0 || a.IsPrefix == b.IsPrefix {
			return order
		} else if a.IsPrefix {
			return -1
		}
		return 1
	})
	for _, n := range needs {
		if len(merged) > 0 {
			if last := &merged[len(merged)-1]; compareGroups(last, &n) == 0 && (last.Path == n.Path || last.IsPrefix && strings.HasPrefix(n.Path, last.Path)) {
				last.First, last.Last, last.IsImplied = min(last.First, n.First), max(last.Last, n.Last), last.IsImplied && n.IsImplied
				continue
			}
		}
		merged = append(merged, n)
	}
	return merged
}
