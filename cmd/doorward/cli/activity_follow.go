package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/textfile"
)

// activityFollower prints the new events of the access log.
type activityFollower struct {
	*app
	file     string // of the cursor; empty: none
	cursor   string
	gaps     []v1.AccessLogGap // of the last page
	hasBegun bool
}

// followActivity runs until ctx is done. After its first page, it outlasts outages of the gateway and of the store.
func (a *app) followActivity(ctx context.Context, gateway *client.Client, query []v1.Value, file string) error {
	f := &activityFollower{app: a, file: file, cursor: v1.FollowFromNow}
	if text, err := textfile.Read(file, 1<<20); err == nil {
		f.cursor = strings.TrimSpace(string(text))
	} else if file != "" && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if f.cursor == "" {
		return withHint(fmt.Errorf("the cursor file %s is empty", file), "Delete it to follow the events from now on.")
	}
	for wasDown := false; ; {
		page, err := gateway.SearchAccessLog(ctx, append(query, v1.AfterCursor.Is(f.cursor))...)
		if err == nil && page.Cursor == "" {
			err = fmt.Errorf("%s: %w", gateway.Endpoint(), client.ErrNoGateway)
		}
		_, isDown := errors.AsType[*client.Unavailable](err)
		switch {
		case ctx.Err() != nil:
			return nil
		case err == nil:
			if err := f.printPage(&page); err != nil {
				return err
			}
		case !f.hasBegun || !isDown && !errors.Is(err, client.ErrNoGateway):
			return explainGatewayError(err)
		case !wasDown:
			a.say("Warning: %v. Retrying.", explainGatewayError(err))
		}
		wasDown = err != nil
		if page.HasMore {
			continue
		}
		select {
		case <-ctx.Done():
		case <-time.After(followTime):
		}
	}
}

// printPage saves the cursor last, so that a crash repeats events instead of losing them.
func (f *activityFollower) printPage(page *v1.AccessLogPage) error {
	if !f.hasBegun {
		f.reportCoverage(&activityResult{query: page.Query, Reads: page.Reads, Notes: page.Notes})
	}
	for _, gap := range page.Gaps {
		if !slices.Contains(f.gaps, gap) {
			f.say("Gap: %s.", describeGap(&gap))
		}
	}
	f.gaps = page.Gaps
	var retained activityResult
	if err := f.printActivityPage(&retained, page, !f.hasBegun); err != nil {
		return err
	}
	for _, e := range retained.Events {
		if err := f.printEvent(&e, page); err != nil {
			return err
		}
	}
	f.hasBegun = true
	isMoved := f.cursor != page.Cursor
	f.cursor = page.Cursor
	if f.file == "" || !isMoved {
		return nil
	}
	return durable.Write(f.file, []byte(f.cursor+"\n"))
}

func (f *activityFollower) printEvent(e *v1.AccessEvent, page *v1.AccessLogPage) error {
	if f.output == outputJSON {
		return f.line(e)
	}
	return f.print("%s", strings.Join(eventRow(e, page.Query.Account), "  "))
}
