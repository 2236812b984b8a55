package entity

import (
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

// tagged returns the user, role or policy that the call names, and its tags.
func tagged(c *call.Call, k iam.Kind) (iam.Ref, []iam.Tag, error) {
	if k == iam.KindPolicy {
		p, err := managedPolicy(c)
		if err != nil {
			return iam.Ref{}, nil, err
		}
		return p.Ref(), p.Tags, nil
	}
	e, err := Named(c, k)
	return e.Ref, e.Tags, err
}

func SetTags(k iam.Kind) func(*call.Call) (any, error) {
	return func(c *call.Call) (any, error) {
		ref, _, err := tagged(c, k)
		if err != nil {
			return nil, err
		}
		return nil, c.Propose(iam.SetTags{On: ref, Set: c.Form.Tags()})
	}
}

func RemoveTags(k iam.Kind) func(*call.Call) (any, error) {
	return func(c *call.Call) (any, error) {
		ref, _, err := tagged(c, k)
		if err != nil {
			return nil, err
		}
		keys := c.Form.List("TagKeys")
		for _, key := range keys {
			if strings.HasPrefix(iam.Fold(key), "aws:") {
				return nil, iam.Errorf(iam.InvalidInput, "The tag key %s begins with aws:, which is reserved for AWS.", key)
			}
		}
		return nil, c.Propose(iam.SetTags{On: ref, Remove: keys})
	}
}

func ListTags(k iam.Kind) func(*call.Call) (any, error) {
	return func(c *call.Call) (any, error) {
		_, tags, err := tagged(c, k)
		if err != nil {
			return nil, err
		}
		return TagPage(c, tags)
	}
}

func TagPage(c *call.Call, tags []iam.Tag) (any, error) {
	shown, end, err := call.PagedSlice(c, tags, func(t iam.Tag) string { return t.Key }, call.Every)
	return struct {
		Tags form.ListOf[form.TagXML]
		form.Page
	}{form.Listing(shown, func(t iam.Tag) form.TagXML { return form.TagXML(t) }), end}, err
}
