package migrate

import (
	"encoding/json"
	"slices"
	"strings"
)

// InS3 reduces a policy to its S3 part, because MinIO's clients cannot parse other actions and resources.
// A document that it cannot decode is returned unchanged.
func InS3(document string) string {
	var in struct {
		Version   string `json:",omitempty"`
		Statement []statement
	}
	if json.Unmarshal([]byte(document), &in) != nil {
		return document
	}
	in.Statement = slices.DeleteFunc(in.Statement, func(st statement) bool { return !st.concernsS3() })
	for i := range in.Statement {
		st := &in.Statement[i]
		st.Action, st.NotAction = cutToS3(st.Action, st.NotAction, s3Actions, "s3:*")
		st.Resource, st.NotResource = cutToS3(st.Resource, st.NotResource, s3Resources, allBuckets)
	}
	out, err := json.Marshal(in)
	if err != nil {
		return document
	}
	return string(out)
}

const allBuckets = "arn:aws:s3:::*"

func (st *statement) concernsS3() bool {
	return (len(st.Action) == 0 || len(s3Actions(st.Action)) > 0) && (len(st.Resource) == 0 || len(s3Resources(st.Resource)) > 0)
}

// cutToS3 reduces a list, or its Not form, to the S3 entries. A Not form without S3 entries becomes everything.
func cutToS3(list, except oneOrMany, cut func(oneOrMany) oneOrMany, everything string) (oneOrMany, oneOrMany) {
	if len(list) > 0 {
		return cut(list), nil
	}
	if except = cut(except); len(except) > 0 {
		return nil, except
	}
	return oneOrMany{everything}, nil
}

func s3Actions(all oneOrMany) (kept oneOrMany) {
	for _, a := range all {
		service, _, _ := strings.Cut(a, ":")
		if strings.EqualFold(service, "s3") || strings.ContainsAny(service, "*?") {
			kept = append(kept, within("s3", a)...)
		}
	}
	return kept
}

func s3Resources(all oneOrMany) (kept oneOrMany) {
	for _, r := range all {
		switch {
		case r == "*":
			kept = append(kept, allBuckets)
		case strings.HasPrefix(r, "arn:aws:s3:::"):
			kept = append(kept, r)
		}
	}
	return kept
}

// CheckMinIOKeys rejects a policy with condition keys or variables that only MinIO sets: a Deny that uses them would not apply.
func CheckMinIOKeys(document string) error {
	return ownWords(statement{Condition: json.RawMessage(document)})
}
