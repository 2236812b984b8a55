package cli

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

// lifetime is a duration flag that accepts 15m, 1d, or a number of seconds as in the AWS CLI.
type lifetime struct{ d *time.Duration }

func lifetimeVar(flags *pflag.FlagSet, d *time.Duration, name, usage string) {
	flags.Var(lifetime{d}, name, usage)
}

// Type implements [pflag.Value].
func (lifetime) Type() string { return "duration" }

// String implements [pflag.Value]. Zero is empty, so that the help shows no default.
func (l lifetime) String() string {
	if l.d == nil || *l.d == 0 {
		return ""
	}
	return l.d.String()
}

// Set implements [pflag.Value].
func (l lifetime) Set(text string) (err error) {
	*l.d, err = parseLifetime(text)
	return err
}

// period is a duration flag that needs a unit, which can be d for days.
type period struct{ lifetime }

func periodVar(flags *pflag.FlagSet, d *time.Duration, name string, value time.Duration, usage string) {
	*d = value
	flags.Var(period{lifetime{d}}, name, usage)
}

// Set implements [pflag.Value].
func (p period) Set(text string) (err error) {
	parse := time.ParseDuration
	if strings.Contains(text, "d") {
		parse = parseLifetime
	}
	if *p.d, err = parse(text); err != nil {
		return fmt.Errorf("%q is not a duration with a unit, such as 15m, 12h or 7d", text)
	}
	return nil
}

const day = 24 * time.Hour

func parseLifetime(text string) (time.Duration, error) {
	if seconds, err := strconv.ParseUint(text, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second, nil
	}
	whole, rest, hasDays := strings.Cut(text, "d")
	if !hasDays {
		whole, rest = "0", text
	}
	days, err := strconv.ParseUint(whole, 10, 16)
	var d time.Duration
	if err == nil && rest != "" {
		d, err = time.ParseDuration(rest)
	}
	if err != nil || text == "" {
		return 0, fmt.Errorf("%q is not a duration: use a value such as 15m, 12h, 1d or a number of seconds", text)
	}
	return time.Duration(days)*day + d, nil
}
