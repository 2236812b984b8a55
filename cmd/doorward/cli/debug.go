package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cmd/doorward/debug"
	"github.com/doorward/doorward/internal/debugsocket"
)

func newDebug(a *app) *cobra.Command {
	var options debug.Options
	cmd := &cobra.Command{
		Use:   "debug [FILE]",
		Short: "Write an archive with versions, status, metrics, settings and profiles",
		Long: `Write a .tar.gz archive for a problem report. It has the settings, metrics, readiness and Go
profiles of the nodes, gateways, sidecars and file servers on this host. Run the command as
root or as their user. With an operator's credentials, the archive also has the status of
the store. It contains no secrets, but it does contain names and addresses.

If a process or the store does not respond, the command writes everything else and succeeds.
The file manifest.json lists what is missing and why. FILE defaults to a new file in the
current directory, and - is standard output.`,
		Example: `  doorward debug
  doorward debug gateway.tar.gz --pid 4242 --cpu-time 30s
  doorward debug - >debug.tar.gz          # in a container`,
		Args: atMostOne("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if options.CPUTime < 0 || options.CPUTime > debugsocket.MaxProfileTime {
				return fmt.Errorf("--cpu-time is %v: want 0 to %v", options.CPUTime, debugsocket.MaxProfileTime)
			}
			if a.timeout <= 0 {
				return fmt.Errorf("--timeout is %v: want a positive duration, such as 30s", a.timeout)
			}
			options.Timeout = a.timeout
			if optional(args) == "-" {
				return a.streamDebugArchive(cmd.Context(), options)
			}
			return a.saveDebugArchive(cmd.Context(), optional(args), options)
		},
	}
	cmd.Flags().IntSliceVar(&options.PIDs, "pid", nil, "`IDS` of the processes to examine (default: all)")
	cmd.Flags().DurationVar(&options.CPUTime, "cpu-time", 10*time.Second, "`DURATION` of the CPU, mutex and block profiles; 0 omits them")
	return cmd
}

func (a *app) streamDebugArchive(ctx context.Context, options debug.Options) error {
	if isTerminalOutput(a.Out) {
		return withHint(errors.New("the archive is binary, and standard output is a terminal"), "Redirect it to a file. With kubectl exec or docker exec, omit -t.")
	}
	_, err := a.writeDebugArchive(ctx, a.Out, options)
	return err
}

func isTerminalOutput(w io.Writer) bool {
	file, ok := unwrapFile(w)
	return ok && term.IsTerminal(int(file.Fd()))
}

// saveDebugArchive creates the file first, so that an unusable path fails before the profiles are recorded.
func (a *app) saveDebugArchive(ctx context.Context, path string, options debug.Options) error {
	if path == "" {
		path = "doorward-debug-" + time.Now().UTC().Format("2006-01-02T150405Z") + ".tar.gz"
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return withHint(err, "Name a new file.")
	}
	if err != nil {
		return withHint(err, "Name a file in a writable directory, or write to standard output: doorward debug - >debug.tar.gz")
	}
	manifest, err := a.writeDebugArchive(ctx, file, options)
	if err := errors.Join(err, file.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	var folders []string
	for _, p := range manifest.Processes {
		folders = append(folders, p.Folder)
	}
	result := struct {
		File string `json:"file"`
		debug.Manifest
	}{path, manifest}
	return a.record(result, field{"File", path}, field{"Processes", strings.Join(folders, ", ")})
}

func (a *app) writeDebugArchive(ctx context.Context, to io.Writer, options debug.Options) (debug.Manifest, error) {
	host, err := os.Hostname()
	archive := debug.New(buildVersion(), runtime.GOOS+"/"+runtime.GOARCH, host)
	if err != nil {
		archive.AddMissing("host", err)
	}
	if options.CPUTime > 0 {
		a.say("Recording profiles for %v.", options.CPUTime)
	}
	var collecting sync.WaitGroup
	collecting.Go(func() { archive.CollectHost(ctx, options) })
	a.collectStore(ctx, archive)
	collecting.Wait()
	manifest, err := archive.Write(to)
	for _, missing := range manifest.Missing {
		a.say("Missing %s: %s", missing.Name, missing.Reason)
	}
	return manifest, err
}

// storeQuery fetches the content of a file of the archive from the store.
type storeQuery func(context.Context, *client.Client) (any, error)

// storeFiles are the responses that an archive includes. None of their types has a field for a secret.
var storeFiles = map[string]storeQuery{
	"store/status.json":   queryOf(v1.GetHealth),
	"store/cluster.json":  queryOf(v1.DescribeCluster),
	"store/sidecars.json": queryOf(v1.ListSidecars),
	"store/settings.json": queryOf(v1.GetSettings),
}

func queryOf[Out any](call v1.Call[v1.None, Out]) storeQuery {
	return func(ctx context.Context, c *client.Client) (any, error) { return client.Get(ctx, c, call) }
}

type readiness struct {
	Endpoint string `json:"endpoint"`
	Ready    bool   `json:"ready"`
	Trouble  string `json:"trouble,omitempty"`
}

// queryReadiness needs no credentials.
func queryReadiness(ctx context.Context, c *client.Client) (any, error) {
	trouble, err := c.Ready(ctx)
	if reason, ok := errors.AsType[client.NotReady](err); ok {
		return readiness{Endpoint: c.Endpoint(), Trouble: string(reason)}, nil
	}
	return readiness{c.Endpoint(), true, trouble}, err
}

// collectStore sends all queries in parallel, so that a store that hangs costs one timeout.
func (a *app) collectStore(ctx context.Context, archive *debug.Archive) {
	var querying sync.WaitGroup
	defer querying.Wait()
	start := func(name string, query storeQuery, creds client.Credentials) {
		own := *a // a client changes its app
		own.Err = io.Discard
		querying.Go(func() {
			var response any
			c, err := own.clientFor(creds)
			if err == nil {
				response, err = query(ctx, c)
			}
			archive.AddJSON(name, response, err)
		})
	}
	start("store/readyz.json", queryReadiness, client.Credentials{})
	bounded, cancel := context.WithTimeout(ctx, a.timeout) // for a credential_process
	defer cancel()
	creds, err := a.credentials(bounded)
	for name, query := range storeFiles {
		if err != nil {
			archive.AddMissing(name, err)
			continue
		}
		start(name, query, creds)
	}
}
