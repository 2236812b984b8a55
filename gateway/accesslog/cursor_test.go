package accesslog

import (
	"reflect"
	"testing"
	"time"
)

// Followers store their cursors in files. Release 0.23 has encoded this one.
func TestAStoredCursorIsReadWhole(t *testing.T) {
	const stored = "LMu9CsIwFMXx3cc48y3cpLW1d_PbB3Bys-1VAsFKEnAoeXeJOJ0fHP4L4ji_FfJfwie4pCFCFmx3-8PxdL4UD5Ca4AsbiCW0kMpkwrO0zusrIWdCTHPQCQI2tm7Wbbfp78M46QME72L6fZZtV7GpuL8aK8zCfENefQcA"
	want := &cursor{
		Scope: "scope", Stored: "0123456789abcdef", Listed: time.Date(2027, 1, 9, 12, 0, 0, 0, time.UTC),
		Writers: map[string]*progress{"ABCDEFGH": {Below: 3, Lines: map[int64]int{4: 2, 6: allLines}, Gap: "silent"}},
	}
	if got, err := parseCursor(stored, "scope"); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v: %v", got, err)
	}
}
