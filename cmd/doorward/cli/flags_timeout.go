package cli

import (
	"fmt"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/call"
)

// allowLongCall raises the default of --timeout for a command whose one call grows with the account.
func (a *app) allowLongCall(cmd *cobra.Command, _ []string) {
	if !cmd.Flags().Changed("timeout") {
		a.timeout = max(a.timeout, call.LongCall)
	}
}

// uploadTime is how long a node waits for the body of a request.
const uploadTime = 30 * time.Second

// allowUpload adds uploadTime to the default of --timeout, for a command that sends a large request.
func (a *app) allowUpload(cmd *cobra.Command, _ []string) {
	if !cmd.Flags().Changed("timeout") {
		a.timeout += uploadTime
	}
}

// showElapsed shows on a terminal how long a call has been running, from its first second until end is called.
func (a *app) showElapsed(verb string) (end func()) {
	p := a.progress(verb, 0, func(seconds int64) string { return fmt.Sprintf("(%d s)", seconds) })
	ticker, done := time.NewTicker(time.Second), make(chan struct{})
	var drawing sync.WaitGroup
	drawing.Go(func() {
		for {
			select {
			case <-ticker.C:
				p.add(1)
			case <-done:
				return
			}
		}
	})
	return func() {
		ticker.Stop()
		close(done)
		drawing.Wait()
		p.end()
	}
}
