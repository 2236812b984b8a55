package v1

var signs = map[string]string{"added": "+", "removed": "-", "changed": "~"}

// Lines formats the effect as `doorward history` shows it: one line, and then one for each statement that differs in a policy.
func (e Effect) Lines() []string {
	lines := []string{e.summarize()}
	if e.Policy == nil {
		return lines
	}
	for _, s := range e.Policy.Removed {
		lines = append(lines, "    - "+s)
	}
	for _, s := range e.Policy.Added {
		lines = append(lines, "    + "+s)
	}
	return lines
}

func (e Effect) summarize() string {
	line := signs[e.Change] + " " + e.Of
	for _, word := range []string{e.What, e.Name} {
		if word != "" {
			line += " " + word
		}
	}
	switch {
	case e.Before != "" && e.After != "":
		line += ": " + e.Before + " → " + e.After
	case e.Before != "":
		line += ": " + e.Before + " → none"
	case e.After != "":
		line += ": " + e.After
	}
	if e.Until != "" {
		line += " until " + e.Until
	}
	if e.Policy != nil && e.Policy.Verdict != "" {
		line += ": " + e.Policy.Verdict
	}
	return line
}
