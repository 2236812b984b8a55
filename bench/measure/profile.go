package measure

import (
	"errors"
	"os"
	"runtime/pprof"
)

// Profile runs do, and writes a CPU profile for go tool pprof to the named file.
func Profile(name string, do func() error) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	if err := pprof.StartCPUProfile(file); err != nil {
		return errors.Join(err, file.Close())
	}
	err = do()
	pprof.StopCPUProfile()
	return errors.Join(err, file.Close())
}
