package gateway

import (
	"slices"
	"sync/atomic"
)

// Warnings returns the problems that do not prevent the gateway from serving objects. It does not block.
func (g *Gateway) Warnings() []string {
	var warnings []string
	if err := g.signer.renewal.get(); err != nil {
		warnings = append(warnings, err.Error())
	}
	return slices.DeleteFunc(append(warnings, g.nodes.Problem(), g.encryptionWarning(), g.accessLog.Warning()), func(text string) bool { return text == "" })
}

// condition holds the latest result of a check. The zero value has no error.
type condition struct{ latest atomic.Pointer[error] }

func (c *condition) get() error {
	if err := c.latest.Load(); err != nil {
		return *err
	}
	return nil
}

// set stores a result, and reports whether it is an error that differs from the previous one.
func (c *condition) set(err error) (isNew bool) {
	if err == nil {
		c.latest.Store(nil)
		return false
	}
	old := c.latest.Swap(&err)
	return old == nil || (*old).Error() != err.Error()
}

// clearAfter runs a check, and clears the error if the check passes and no error was set meanwhile.
func (c *condition) clearAfter(check func() error) {
	if before := c.latest.Load(); check() == nil {
		c.latest.CompareAndSwap(before, nil)
	}
}
