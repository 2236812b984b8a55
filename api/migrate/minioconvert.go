package migrate

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/internal/textfile"
)

// ConvertMinIO returns the document that the import stores for a policy file, with the import's notes. The kind is Session for a
// service account's own policy. Converting the document again does not change it. Unlike an export, a file can have been written
// for Doorward, so an action that would lose its effect here is an error.
func ConvertMinIO(src []byte, kind policy.Kind) (document string, notes []string, err error) {
	var in struct{ Statement []statement }
	if err := textfile.JSON(src, &in); err != nil {
		return "", nil, err
	}
	for n, st := range in.Statement {
		if action := st.findLostAction(); action != "" {
			return "", nil, fmt.Errorf("statement %d has the action %s, which the conversion would drop: "+
				"use a file that was written for Doorward as it is, or move the action to a policy of its own", n+1, action)
		}
	}
	document, notes, err = convertWhole(src, kind)
	if invalid, ok := errors.AsType[*policy.Error](err); ok { // its position is not one in the file
		err = errors.New(strings.TrimSuffix(invalid.Wrong+"; "+invalid.Right, "; "))
	}
	return document, notes, err
}

// findLostAction returns an action of iam: or doorward:, or a denied action of sts:, that the conversion would drop, or "".
func (st *statement) findLostAction() string {
	if st.isConvertedDeny() {
		return ""
	}
	actions := st.Action
	isMissing := func(service string) bool { return !slices.Contains(st.NotAction, service+":*") }
	if slices.ContainsFunc(foreign, isMissing) { // the conversion would extend NotAction
		actions = slices.Concat(actions, st.NotAction)
	}
	for _, action := range actions {
		service, _, _ := strings.Cut(strings.ToLower(action), ":")
		if service == "iam" || service == "doorward" || service == "sts" && st.Effect != "Allow" {
			return action
		}
	}
	return ""
}
