package sidecar

import (
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// A decision ends at the first permission that a request lacks. Its record also has the others, so that a drafted policy can allow the
// whole request.

// deniedLack returns the permission that has decided a denial. It is zero unless policies have denied a need.
func (i *inquiry) deniedLack() iam.Lack {
	if i.decision.Refusal != accessDenied {
		return iam.Lack{}
	}
	for _, n := range i.denied {
		if n.Action.Name() == i.decision.Action && n.Resource == i.decision.Resource {
			return lackOf(&n)
		}
	}
	return iam.Lack{}
}

// lackOf shares the memory of the request.
func lackOf(n *s3.Need) iam.Lack {
	lack := iam.Lack{Action: n.Action.Name(), Key: n.Key}
	if n.Action.Keys().Has(s3.KeyVersionID) {
		lack.VersionID = n.VersionID
	}
	return lack
}

// recordListedLacks adds a further denied object of a list to the row of the first.
func (i *inquiry) recordListedLacks() {
	r, lack := &i.listed.first, i.deniedLack()
	switch {
	case lack.Action == "":
		r.Omitted++
	case lack == i.listed.lack:
	case addLack(r, lack):
		i.recordOtherLacks(r, lack)
	}
}

// recordOtherLacks evaluates the needs beside the denied one. It replaces the context of the decision.
func (i *inquiry) recordOtherLacks(r *iam.RefusedRequest, denied iam.Lack) {
	if denied.Action == "" || len(i.denied) == 1 {
		return
	}
	if i.decision.foreign { // the results would reveal more of another account's policy
		r.Omitted += uint32(len(i.denied) - 1)
		return
	}
	for _, n := range i.denied {
		effect := i.evaluateAside(&n)
		isSameObject := n.Resource == i.decision.Resource
		switch {
		case effect == authz.Allow, isSameObject && lackOf(&n) == denied:
		case effect == authz.Deny && isSameObject:
			addLack(r, lackOf(&n))
		default:
			r.Omitted++
		}
	}
}

// evaluateAside evaluates a need without a decision. If the substitute of an ACL action would suffice, n gets that action.
func (i *inquiry) evaluateAside(n *s3.Need) authz.Effect {
	var answer authz.Decision
	b := i.requestBucket(n.Bucket)
	if i.result.Needs[0].Action == s3.CreateBucket {
		b = i.newBucket(i.result.Bucket, i.request.BucketAccount, i.request.BucketPolicy)
	}
	i.askNeed(&answer, n, &b)
	if substitute := aclSubstitutes[n.Action]; substitute != 0 && i.request.ScreensACLs && answer.Effect == authz.Deny && !answer.Explicit {
		n.Action = substitute
		n.Unknown &= substitute.Keys()
		i.askNeed(&answer, n, &b)
	}
	b.doubt(&answer, n.If)
	return answer.Effect
}

// addLack records a lack, or counts it and reports false.
func addLack(r *iam.RefusedRequest, lack iam.Lack) (isRecorded bool) {
	r.Further, isRecorded = r.Further.With(lack)
	if !isRecorded {
		r.Omitted++
	}
	return isRecorded
}
