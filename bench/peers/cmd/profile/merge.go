package main

import (
	"fmt"
	"io"
	"os"

	"github.com/google/pprof/profile"
)

// merge combines several profiles, and removes the paths of the binaries that they came from. The result includes the benchmarks'
// baselines, so that they are optimized as well as the code that is compared with them.
func merge(to io.Writer, files []string) error {
	var all []*profile.Profile
	for _, name := range files {
		file, err := os.Open(name)
		if err != nil {
			return err
		}
		p, err := profile.Parse(file)
		file.Close()
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		for _, m := range p.Mapping {
			m.File, m.BuildID = "doorward", ""
		}
		all = append(all, p)
	}
	merged, err := profile.Merge(all)
	if err != nil {
		return err
	}
	return merged.Write(to)
}
