package process

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// ReadCPUTime returns the CPU time of all threads of the process, without its children. It needs Linux.
// It counts nanoseconds, whereas [Process.Usage] counts hundredths of a second.
func (p *Process) ReadCPUTime() (time.Duration, error) {
	clock := int32(^p.ID()<<3 | 2) // as clock_getcpuclockid(3) computes it
	var t unix.Timespec
	if err := unix.ClockGettime(clock, &t); err != nil {
		return 0, fmt.Errorf("read the CPU time of process %d: %w", p.ID(), err)
	}
	return time.Duration(t.Nano()), nil
}
