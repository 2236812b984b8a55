package setup

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/internal/glob"
	"github.com/doorward/doorward/internal/printable"
)

// Result describes a host after a run.
type Result struct {
	S3         string     `json:"s3_url,omitempty"`
	Endpoint   string     `json:"endpoint"`
	Console    string     `json:"console_url"`
	IsLoopback bool       `json:"loopback_only"`
	Backups    string     `json:"backups,omitempty"`  // the directory, if a backup was verified
	KeyFile    string     `json:"key_file,omitempty"` // with the key that signed the S3 request
	Keep       []KeptFile `json:"keep"`
	Skipped    []string   `json:"skipped,omitempty"` // checks that could not run
	Advice     []string   `json:"advice,omitempty"`  // steps that are left to the administrator

	RestoredTo  string `json:"restored_to,omitempty"`  // the time of the backup's last change
	FormerStore string `json:"former_store,omitempty"` // the directory to which the previous store was moved

	MissingBuckets map[string]string `json:"missing_buckets,omitempty"` // the cause for each recorded bucket that cannot be served
}

// KeptFile is a file or directory that must be kept in a safe place.
type KeptFile struct {
	Path    string `json:"path"`
	Purpose string `json:"purpose"`
}

func (r *run) completeResult() *Result {
	result := &r.result
	result.S3 = r.s3URL()
	result.Endpoint = r.apiURLs()[0]
	result.Console = result.Endpoint + "/console/"
	result.IsLoopback = !r.hasTLS()
	result.Keep = r.listKeptFiles(&tree{root: os.DirFS("/")})
	result.Advice = append(result.Advice, r.listAdvice(result)...)
	if result.RestoredTo != "" {
		result.Advice = append(result.Advice, describeFormerStores(r.server.Data)...)
	}
	return result
}

const recoveryAdvice = `Changes after %s are lost. Finish the recovery, as docs/recovery.md describes:

  1. Repeat all revocations since then.
  2. Let the other nodes join again. For rejected or lost gateways, follow doorward status.
  3. With tenants or several S3 servers, check the owner and the server of each bucket.
  4. Run: doorward cluster finish-recovery`

// listAdvice returns what a run cannot do, because it would replace a key or change another host.
func (c *choices) listAdvice(result *Result) (advice []string) {
	if result.KeyFile == rootKeyFile {
		advice = append(advice, "This host has no valid key of the user "+adminUser+". Before you delete root.json, create one, which replaces its secret key:\n\n"+
			"  (umask 077; doorward user secret "+adminUser+" --generate --output json >admin.new) && mv admin.new "+adminKeyFile)
	}
	if c.JoinsAsNode && (!c.hasGateway() || c.S3URL != "") {
		advice = append(advice, "To browse files in this console, add "+result.Endpoint+" to the setting console of each gateway, and reload it.")
	}
	if result.RestoredTo != "" {
		advice = append(advice, fmt.Sprintf(recoveryAdvice, result.RestoredTo))
	}
	return advice
}

// describeFormerStores names every store that was moved aside: after a repeated restore, the newest has no lost changes.
func describeFormerStores(data string) []string {
	stores, _ := glob.In(data, changes.AsidePrefix+"*")
	if len(stores) == 0 {
		return nil
	}
	for i, store := range stores {
		stores[i] = printable.ShellWord(store)
	}
	const command = "\n  doorward cluster lost-changes "
	return []string{"To list the lost changes of each store that was moved aside, run:\n" + command + strings.Join(stores, command)}
}

// String returns the result as text for the terminal.
func (r *Result) String() string {
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\n%s\n", r.describeState())
	for _, row := range [][2]string{{"S3", r.S3}, {"Console", r.Console}, {"API", r.Endpoint}, {"Backups", r.Backups}} {
		if row[1] != "" {
			fmt.Fprintf(w, "  %s\t%s\n", row[0], row[1])
		}
	}
	if r.IsLoopback {
		fmt.Fprint(w, "\nThis host listens on loopback only. To serve other hosts, run the command again with\n--host, --tls-certificate and --tls-key.\n")
	}
	if len(r.Keep) > 0 {
		fmt.Fprint(w, "\nKeep copies of these off this host, with the secrets apart from the backups:\n\n")
	}
	for _, f := range r.Keep {
		fmt.Fprintf(w, "  %s\t%s\n", f.Path, f.Purpose)
	}
	if r.KeyFile != "" {
		fmt.Fprintf(w, "\nTo use these addresses and the key in %s in this shell, run:\n\n  . %s\n", r.KeyFile, clientFile)
	}
	for _, remark := range slices.Concat(r.Skipped, r.Advice) {
		fmt.Fprintf(w, "\n%s\n", remark)
	}
	w.Flush()
	return text.String()
}

// describePlan returns the output of a dry run: the files without secrets and comments, and the steps.
func (r *run) describePlan() string {
	var text strings.Builder
	for _, f := range r.files {
		if f.path != recordFile {
			text.WriteString(f.describe())
		}
	}
	fmt.Fprintf(&text, "%s: the choices of this run\n\n", recordFile)
	for _, note := range r.notes {
		fmt.Fprintln(&text, note)
	}
	for _, edit := range r.edits {
		fmt.Fprintln(&text, "Needs confirmation:", edit)
	}
	text.WriteString("Nothing was changed. The steps would be:\n")
	for _, s := range r.listSteps() {
		fmt.Fprintf(&text, "  %s\n", s.title)
	}
	return text.String()
}

func (f file) describe() string {
	switch {
	case f.isRenewal:
		return f.path + ": renewed\n\n"
	case f.isRemoved:
		return f.path + ": removed\n\n"
	case f.owner != "":
		return fmt.Sprintf("%s: a new file that only %s can read\n\n", f.path, f.owner)
	case strings.HasSuffix(f.path, ".crt"):
		return fmt.Sprintf("%s: a new certificate\n\n", f.path)
	}
	text := f.path + ":\n"
	for line := range strings.Lines(string(f.content)) {
		if trimmed := strings.TrimSpace(line); trimmed != "" && trimmed[0] != '#' {
			text += "  " + line
		}
	}
	return text + "\n"
}
