//go:build unix

package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/report"
)

func newBench(a *app) *cobra.Command {
	var run, profile string
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Run a local benchmark",
		Long: `Run a benchmark and report the results. A benchmark sets up its environment in a temporary
directory and on loopback, and removes it afterwards. Only write and sts use an existing
store, and only if you pass --endpoint. Results are comparable only within one run: each
report records its machine and date, and ` + "`doorward bench show`" + ` rejects reports from
different runs.`,
		Example: `  doorward bench authz
  doorward bench write --writers 1,128 --seconds 5
  doorward bench failover --kills 10 --output json`,
	}
	cmd.PersistentFlags().StringVar(&run, "run", "", "`ID` shared by the benchmarks of one run; default: a new ID")
	cmd.PersistentFlags().StringVar(&profile, "cpu-profile", "", "`FILE` for a CPU profile, for go tool pprof")
	flags := benchFlags{app: a, run: &run, cpuProfile: &profile}
	cmd.AddCommand(
		flags.authz(), flags.verify(), flags.policy(), flags.sts(), flags.write(), flags.fleet(), flags.failover(), flags.scale(), newBenchShow(a),
	)
	return cmd
}

// benchmark is what adds its tables to a report.
type benchmark interface {
	Run(context.Context, *report.Report) error
}

// benchFlags are what all benchmarks have in common.
type benchFlags struct {
	*app
	run        *string
	cpuProfile *string
	seconds    float64
}

// progress shows what goes on, over one line if people look.
func (f *benchFlags) progress() bench.Progress {
	file, ok := f.Err.(*os.File)
	return bench.Progress{To: f.Err, Live: ok && term.IsTerminal(int(file.Fd()))}
}

// remote is the store that --endpoint or DOORWARD_ENDPOINT names, nil if neither does.
func (f *benchFlags) remote(cmd *cobra.Command) (*bench.Remote, error) {
	if !cmd.Flags().Changed("endpoint") && f.Getenv("DOORWARD_ENDPOINT") == "" {
		return nil, nil
	}
	c, err := f.credentials(cmd.Context())
	if err != nil {
		return nil, err
	}
	endpoint, _, _ := strings.Cut(f.endpoint, ",")
	return &bench.Remote{Endpoint: endpoint, AccessKey: c.AccessKeyID, Secret: c.SecretAccessKey, Token: c.SessionToken}, nil
}

func (f *benchFlags) measure(cmd *cobra.Command, b benchmark) error {
	r := report.New(report.NewRun(*f.run))
	if err := f.profiled(func() error { return b.Run(cmd.Context(), r) }); err != nil {
		return err
	}
	return f.show(r)
}

// profiled does something, and writes the profile of it that --cpu-profile asks for.
func (f *benchFlags) profiled(do func() error) error {
	if *f.cpuProfile == "" {
		return do()
	}
	return measure.Profile(*f.cpuProfile, do)
}

func (a *app) show(r *report.Report) error {
	if a.output == outputJSON {
		return a.json(r)
	}
	if err := r.Write(a.Out); err != nil {
		return err
	}
	return bench.WriteAuthzSummary(a.Out, r)
}

// addSeconds adds the flag for the time of a step. Benchmarks are bounded in time.
func (f *benchFlags) addSeconds(cmd *cobra.Command, byDefault time.Duration) {
	cmd.Flags().Float64Var(&f.seconds, "seconds", byDefault.Seconds(), "`SECONDS` that each step takes, up to 600")
}

func (f *benchFlags) step() (time.Duration, error) {
	if f.seconds <= 0 || f.seconds > 600 {
		return 0, fmt.Errorf("--seconds is %v: want more than 0, and at most 600", f.seconds)
	}
	return time.Duration(f.seconds * float64(time.Second)), nil
}

// within asks that a flag lies between two numbers.
func within(flag string, least, most int, values ...int) error {
	if len(values) == 0 {
		return fmt.Errorf("--%s is empty: want a number from %d to %d", flag, least, most)
	}
	for _, v := range values {
		if v < least || v > most {
			return fmt.Errorf("--%s is %d: want %d to %d", flag, v, least, most)
		}
	}
	return nil
}

func newBenchShow(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "show FILE...",
		Short: "Show the reports of one run together",
		Long: `Show reports that were written with --output json and share a run (--run). Reports of
different runs are rejected, because their results are not comparable.`,
		Example: `  doorward bench show authz.json write.json`,
		Args:    atLeastOne("FILE"),
		RunE: func(_ *cobra.Command, args []string) error {
			var reports []*report.Report
			for _, name := range args {
				text, err := os.ReadFile(name)
				if err != nil {
					return err
				}
				r := &report.Report{}
				if err := json.Unmarshal(text, r); err != nil {
					return fmt.Errorf("%s is not a benchmark report: %w", name, err)
				}
				reports = append(reports, r)
			}
			all, err := report.Join(reports...)
			if err != nil {
				return withHint(err, "Create both reports in one run: use the same --run, machine and build.")
			}
			return a.show(all)
		},
	}
}
