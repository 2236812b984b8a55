package daemon

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/sidecar"
)

// Decisions is where decisions are logged; the zero value is nowhere.
type Decisions struct {
	Log    *sidecar.DecisionLog // nil: nowhere
	writer *service.Part
	file   *os.File // nil: standard output
}

// OpenDecisions appends to a file, which only its owner may read, because it tells who
// reads what; "-" is out, and no name nowhere. Of the allowed requests it logs one in so
// many.
func OpenDecisions(name string, out io.Writer, allows uint64) (*Decisions, error) {
	d := &Decisions{}
	switch name {
	case "":
		return d, nil
	case "-":
	default:
		f, err := os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return nil, fmt.Errorf("decision log: %w", err)
		}
		d.file, out = f, f
	}
	d.Log = sidecar.NewDecisionLog(sidecar.DecisionLogConfig{Allows: allows})
	d.writer = service.Start("decision log", func(ctx context.Context) error { return d.Log.Run(ctx, out) })
	return d, nil
}

// Ended is closed when decisions cannot be logged any more, nil if none are.
func (d *Decisions) Ended() <-chan struct{} {
	if d.writer == nil {
		return nil
	}
	return d.writer.Ended()
}

// While returns a context that ends with ctx, or when decisions cannot be logged any more.
func (d *Decisions) While(ctx context.Context) (context.Context, context.CancelFunc) {
	if d.writer == nil {
		return ctx, func() {}
	}
	return d.writer.While(ctx)
}

// Stop writes what waits, unless the destination hangs.
func (d *Decisions) Stop() error {
	if d.writer == nil {
		return nil
	}
	err := d.writer.StopOrAbandon()
	if d.file != nil {
		if closed := d.file.Close(); err == nil {
			err = closed
		}
	}
	return err
}
