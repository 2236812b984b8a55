package health

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/internal/printable"
)

// Finding is a condition that holds now. The zero value means that none does.
type Finding struct {
	*Condition
	// Name identifies one of several nodes, hosts or servers.
	Name string
	// Cause has the facts of this case, in the form of an error message.
	Cause string
	// Arg is the argument of the condition's command.
	Arg string
}

// New returns a finding of the condition with a formatted cause.
func (c *Condition) New(format string, args ...any) Finding {
	return Finding{Condition: c, Cause: fmt.Sprintf(format, args...)}
}

// When returns a finding with the given cause, or no finding if the cause is empty.
func (c *Condition) When(cause string) []Finding {
	if cause == "" {
		return nil
	}
	return []Finding{{Condition: c, Cause: cause}}
}

// Named returns the finding with a name.
func (f Finding) Named(name string) Finding {
	f.Name = name
	return f
}

// WithArg returns the finding with an argument for its command.
func (f Finding) WithArg(arg string) Finding {
	f.Arg = arg
	return f
}

// CommandLine returns the command of the remedy for a POSIX shell, or "" if there is none.
func (f Finding) CommandLine() string {
	if f.Arg == "" && strings.Contains(f.Command, "{arg}") {
		return ""
	}
	return strings.ReplaceAll(f.Command, "{arg}", printable.ShellWord(f.Arg))
}

// String returns the cause and the remedy in one line.
func (f Finding) String() string {
	if f.Condition == nil || f.QuotesError {
		return f.Cause
	}
	line := f.Cause + ". " + f.Remedy
	if command := f.CommandLine(); command != "" {
		return strings.TrimSuffix(line, ".") + " (" + command + ")"
	}
	return line
}

// Has reports whether one of the findings is of a condition.
func Has(findings []Finding, c *Condition) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return f.Condition == c })
}

// Lines returns the [Finding.String] of each finding.
func Lines(findings []Finding) (lines []string) {
	for _, f := range findings {
		lines = append(lines, f.String())
	}
	return lines
}

// maxNames is the maximum number of names in a cause.
const maxNames = 5

// Abridge lists the first names, and counts the others.
func Abridge(names []string) string {
	if len(names) > maxNames {
		return fmt.Sprintf("%s, and %d more", strings.Join(names[:maxNames], ", "), len(names)-maxNames)
	}
	return strings.Join(names, ", ")
}

// Error carries a finding through code that returns errors.
type Error struct{ Finding Finding }

// Error returns the cause.
func (e *Error) Error() string { return e.Finding.Cause }

// FromError returns the finding that an error carries, or else a finding of fallback. It returns none for nil.
func FromError(err error, fallback *Condition) []Finding {
	if carrier, ok := errors.AsType[*Error](err); ok {
		return []Finding{carrier.Finding}
	}
	if err == nil {
		return nil
	}
	return fallback.When(err.Error())
}
