package printable

import "fmt"

// Size returns a byte count with three digits and a decimal unit, as the console does.
func Size(bytes uint64) string {
	if bytes < 1000 {
		return fmt.Sprintf("%d B", bytes)
	}
	size, units := float64(bytes), "kMGTPE"
	for size /= 1000; size >= 999.5; size /= 1000 {
		units = units[1:]
	}
	return fmt.Sprintf("%.3g %cB", size, units[0])
}
