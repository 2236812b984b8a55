package oidc

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Session holds a token's claims about the session that it is exchanged for. Policies see these claims
// as aws:PrincipalTag and aws:SourceIdentity (IAM user guide, "Pass session tags in AWS
// STS" and "Monitor and control actions taken with assumed roles").
type Session struct {
	Tags           []Tag // by key
	Transitive     []string
	SourceIdentity string
}

// Tag is a session tag.
type Tag struct{ Key, Value string }

const (
	tagsClaim       = "https://aws.amazon.com/tags"
	tagPrefix       = tagsClaim + "/principal_tags/"
	transitiveClaim = tagsClaim + "/transitive_tag_keys"
	identityClaim   = "https://aws.amazon.com/source_identity"
)

// Session parses these claims, in the nested format or, for providers without nested objects, the flattened format. An
// invalid claim is an error, because a Deny on an ignored tag would not apply.
func (t *Token) Session() (s Session, err error) {
	for _, claim := range t.LeftOut() {
		if strings.HasPrefix(claim, tagsClaim) || claim == identityClaim {
			return s, fmt.Errorf("the claim %s is left out of the token, because it is too long", claim)
		}
	}
	tags, transitive := map[string]any{}, t.Claims[transitiveClaim]
	if nested, ok := t.Claims[tagsClaim]; ok {
		object, isObject := nested.(map[string]any)
		named, isNamed := object["principal_tags"].(map[string]any)
		if !isObject || !isNamed && object["principal_tags"] != nil {
			return s, errors.New("the claim " + tagsClaim + ` is not of the form {"principal_tags": {"KEY": ["VALUE"]}, "transitive_tag_keys": ["KEY"]}`)
		}
		maps.Copy(tags, named)
		if object["transitive_tag_keys"] != nil {
			transitive = object["transitive_tag_keys"]
		}
	}
	for claim, value := range t.Claims {
		if key, ok := strings.CutPrefix(claim, tagPrefix); ok {
			tags[key] = value
		}
	}
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		value, ok := singleString(tags[key])
		if !ok {
			return s, fmt.Errorf("the session tag %s of the token does not have a single string as its value", key)
		}
		s.Tags = append(s.Tags, Tag{key, value})
	}
	if s.Transitive, err = stringList(transitive); err != nil {
		return s, fmt.Errorf("the transitive tag keys of the token are not a list of strings")
	}
	if identity, ok := t.Claims[identityClaim]; ok {
		if s.SourceIdentity, ok = singleString(identity); !ok || s.SourceIdentity == "" {
			return s, errors.New("the claim " + identityClaim + " is not a single string")
		}
	}
	return s, nil
}

// singleString returns value if it is a string, or its element if it is a list of one string.
func singleString(value any) (string, bool) {
	if list, isList := value.([]any); isList && len(list) == 1 {
		value = list[0]
	}
	text, ok := value.(string)
	return text, ok
}

func stringList(value any) (all []string, err error) {
	list, isList := value.([]any)
	if !isList && value != nil {
		list = []any{value}
	}
	for _, v := range list {
		text, ok := v.(string)
		if !ok {
			return nil, errors.New("not a string")
		}
		all = append(all, text)
	}
	return all, nil
}
