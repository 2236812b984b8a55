package private

import (
	"testing"

	"github.com/doorward/doorward/fileserver"
)

func TestTheReserveIsAtMostAQuarterOfTheDisk(t *testing.T) {
	const r = reserve(256)
	for _, row := range []struct {
		name                                 string
		used, free, inodes, freeInodes, size int64
		fits                                 bool
	}{
		{"an upload can end at the reserve", 9000, 300, 0, 0, 44, true},
		{"an upload cannot take the reserve", 9000, 300, 0, 0, 45, false},
		{"a small disk keeps a quarter", 200, 200, 0, 0, 100, true},
		{"a small disk keeps no less", 200, 200, 0, 0, 101, false},
		{"inodes have a reserve", 0, 9000, 100_000, reservedInodes - 1, 0, false},
		{"a disk without a size takes anything", 0, 0, 0, 0, 1000, true},
	} {
		usage := &diskUsage{fileserver.Space{Used: row.used, Free: row.free}, row.inodes, row.freeInodes}
		if cause := r.findShortage(usage, row.size, 0); (cause == "") != row.fits {
			t.Errorf("%s: %q", row.name, cause)
		}
	}
}
