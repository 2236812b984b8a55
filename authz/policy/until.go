package policy

import (
	"strings"
	"time"
)

// untilMark begins a document of [Until]. No policy does.
const untilMark = "until "

// Ended is an instant in the past, for who does not know the time.
const Ended = "ended"

// Until returns a document that [ParseStored] reads as one whose Allows end at an instant, which is written
// as policies write it: each of them gets the condition that aws:CurrentTime is before it. A Deny stays, so
// that nobody gains by an end. Of two ends the first counts.
func Until(instant, document string) string {
	if before, plain := CutUntil(document); before != "" {
		instant, document = min(instant, before), plain
	}
	return untilMark + instant + "\n" + document
}

// CutUntil undoes [Until]; the instant of other documents is empty.
func CutUntil(source string) (instant, document string) {
	if !strings.HasPrefix(source, untilMark) {
		return "", source
	}
	instant, document, _ = strings.Cut(source[len(untilMark):], "\n")
	return instant, document
}

// before is the condition that an instant has not come.
func before(instant string) Condition {
	return Condition{Operator: Operator{Comparison: DateLessThan}, Key: Text{Value: CurrentTime.String()}, Values: written(instant)}
}

// end gives every Allow the condition of [Until].
func (d *Document) end(instant string) {
	for i := range d.Statements {
		switch s := &d.Statements[i]; {
		case s.Effect == Deny:
		case instant == Ended:
			s.Unknown = &Error{Statement: i, Sid: s.Sid.Value, Pos: s.Pos, Wrong: "it has expired"}
		default:
			s.Conditions = append(s.Conditions, before(instant))
		}
	}
}

// Ends is [Expires] of a stored document. Most say nothing of the time, and are not parsed.
func Ends(document string) string {
	if !strings.Contains(document, CurrentTime.String()) {
		return ""
	}
	return Expires(ParseStored([]byte(document), Identity))
}

// Expires returns the instant from which on no Allow of a document applies, because each has the condition
// that aws:CurrentTime is before it or before an earlier one; empty: there is none.
func Expires(d *Document) (last string) {
	for i := range d.Statements {
		s := &d.Statements[i]
		if s.Effect == Deny || s.Unknown != nil {
			continue
		}
		end := ""
		for _, c := range s.Conditions {
			if c.Operator == (Operator{Comparison: DateLessThan}) && strings.EqualFold(c.Key.Value, CurrentTime.String()) && len(c.Values) == 1 && isInstant(c.Values[0].Value) && (end == "" || c.Values[0].Value < end) {
				end = c.Values[0].Value
			}
		}
		if end == "" {
			return ""
		}
		last = max(last, end)
	}
	return last
}

// isInstant reports whether a text is as Doorward writes instants, which compare as texts.
func isInstant(text string) bool {
	_, err := time.Parse("2006-01-02T15:04:05Z", text)
	return err == nil
}
