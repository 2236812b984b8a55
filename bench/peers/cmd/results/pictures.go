package main

import (
	"fmt"
	"os"
	"path/filepath"
)

// pictures are the plots, by the name that their curves and their file have.
var pictures = map[string]struct {
	title string
	x, y  axis
}{
	"policies":   {"CPU time of a policy decision", axis{label: "statements of the principal", log: true}, axis{label: "CPU time, µs", log: true}},
	"writes":     {"Acknowledged writes", axis{label: "concurrent writers", log: true}, axis{label: "writes per second", log: true}},
	"staleness":  {"Sidecar staleness during failovers", axis{label: "seconds"}, axis{label: "staleness, ms"}},
	"identities": {"Scaling with the number of access keys", axis{label: "access keys", log: true}, axis{label: "ms", log: true}},
	"statements": {"Scaling with the statements of a user", axis{label: "statements", log: true}, axis{label: "KiB, ms", log: true}},
	"sessions":   {"Memory while sessions are issued and expire", axis{label: "sessions issued"}, axis{label: "MiB"}},
}

// picture draws a plot and returns its Markdown, or nothing if it was not measured. A measurement without curves keeps its plot.
func (p *page) picture(name string) (string, error) {
	picture, known := pictures[name]
	if !known {
		return "", fmt.Errorf("unknown plot %q", name)
	}
	var lines []line
	for _, c := range p.figures.Curves {
		if c.Plot != name {
			continue
		}
		l := line{name: label(c.Name), marks: name == "staleness" && len(lines) > 0}
		for _, at := range c.Points {
			l.add(at[0], at[1])
		}
		lines = append(lines, l)
	}
	link, file := fmt.Sprintf("![%s](%s.svg)", picture.title, name), filepath.Join(p.pictures, name+".svg")
	if len(lines) == 0 {
		if _, err := os.Stat(file); err != nil {
			link = ""
		}
		return link, nil
	}
	return link, plotLines(file, picture.title, picture.x, picture.y, lines)
}
