package cluster

import (
	"context"
	"errors"
	"os"
	"syscall"
	"time"
)

// A node lacks file descriptors once all probes have failed for shortageBegins, and until none has failed for shortageEnds. So a node
// at the edge of its limit does not cause one election after another.
const (
	shortageBegins = 3 * time.Second
	shortageEnds   = 30 * time.Second
)

// descriptorLoop checks that the node can open a file.
func (n *selfCheck) descriptorLoop(ctx context.Context) error {
	tick := time.NewTicker(n.cfg.ReconcileEvery)
	defer tick.Stop()
	var firstFailure, lastFailure time.Time
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		if err := n.probeDescriptors(); !errors.Is(err, syscall.EMFILE) && !errors.Is(err, syscall.ENFILE) {
			firstFailure = time.Time{}
			if time.Since(lastFailure) >= shortageEnds {
				n.lacksDescriptors.Store(false)
			}
			continue
		}
		lastFailure = time.Now()
		if firstFailure.IsZero() {
			firstFailure = lastFailure
		}
		if lastFailure.Sub(firstFailure) >= shortageBegins {
			n.lacksDescriptors.Store(true)
		}
	}
}

func (n *selfCheck) probeDescriptors() error {
	if n.cfg.ProbeDescriptors != nil {
		return n.cfg.ProbeDescriptors()
	}
	f, err := os.Open(os.DevNull)
	if err != nil {
		return err
	}
	return f.Close()
}
