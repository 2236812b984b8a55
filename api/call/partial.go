package call

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/iam"
)

// progress counts the effects that a call has committed, for the error of a call that fails after its first step.
type progress struct {
	created, deleted [len(countedKinds)]int32
	other            int32
	followUpFailed   bool
}

// countedKinds are the singular and plural nouns of the entities whose creation and deletion are counted separately.
var countedKinds = [...][2]string{
	iam.KindRoot:   {"account", "accounts"},
	iam.KindUser:   {"user", "users"},
	iam.KindGroup:  {"group", "groups"},
	iam.KindRole:   {"role", "roles"},
	iam.KindPolicy: {"policy", "policies"},
}

func (p *progress) add(effects []effect.Effect) {
	for i := range effects {
		e := &effects[i]
		counted := int(e.Subject.Kind) < len(countedKinds) && countedKinds[e.Subject.Kind][0] != ""
		switch {
		case !counted || !e.Created && !e.Deleted:
			p.other++
		case e.Aspect != effect.Exists: // a part of an entity that is counted as a whole
		case e.Created:
			p.created[e.Subject.Kind]++
		default:
			p.deleted[e.Subject.Kind]++
		}
	}
}

// String returns a list such as "8192 users deleted, 1 other change".
func (p *progress) String() string {
	var parts []string
	count := func(n int32, nouns [2]string, verb string) {
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s%s", n, nouns[min(n, 2)-1], verb))
		}
	}
	for kind, nouns := range countedKinds {
		count(p.created[kind], nouns, " created")
		count(p.deleted[kind], nouns, " deleted")
	}
	if len(parts) == 0 {
		count(p.other, [2]string{"change", "changes"}, "")
	} else {
		count(p.other, [2]string{"other change", "other changes"}, "")
	}
	return cmp.Or(strings.Join(parts, ", "), "its first step")
}

// describeFailure returns the message of a call that failed after it had committed something.
func (p *progress) describeFailure(cause string) string {
	message := PartialMessage(p.String(), cause)
	if p.followUpFailed {
		message += " The leader completes follow-up steps, such as revoking sessions, within five minutes."
	}
	return message
}

// stepWording limits the claims of a step's error to that step.
var stepWording = strings.NewReplacer(
	iam.ErrUnchanged.Error(), "this step was not applied", "Nothing was changed", "This step was not applied",
	"The request was not applied", "This step was not applied", " Try again shortly.", "", " Try again.", "",
)

// PartialMessage returns the error message of a call of several steps: what it has done, and why the next step failed.
func PartialMessage(done, cause string) string {
	return fmt.Sprintf("The request was applied in part (%s). The next step failed: %s. Repeat the request to finish it.",
		done, strings.TrimSuffix(stepWording.Replace(cause), "."))
}
