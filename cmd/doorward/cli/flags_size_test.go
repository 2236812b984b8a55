package cli

import "testing"

func TestSizesAreReadAndWritten(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]uint64{
		"0": 0, "1500": 1500, "5TB": 5e12, "20 MiB": 20 << 20, "1.5gib": 3 << 29, "7b": 7, "18446744073709551615": 1<<64 - 1,
	} {
		var s, again size
		if err := s.Set(text); err != nil || uint64(s) != want {
			t.Errorf("%s is %d, %v, want %d", text, s, err, want)
		}
		if err := again.Set(s.String()); err != nil || again != s {
			t.Errorf("%s is written as %s, which is %d, %v", text, s.String(), again, err)
		}
	}
	for _, text := range []string{"5TB", "1536KiB", "999B", "20GiB", "1kB"} {
		var s size
		if err := s.Set(text); err != nil || s.String() != text {
			t.Errorf("%s is written as %s, %v", text, s.String(), err)
		}
	}
	for _, text := range []string{"", "MB", "-1", "-1GB", "NaN", "NaNB", "InfMB", "9e30PB", "5 apples", "1,5GB", "1e400"} {
		if s := size(3); s.Set(text) == nil || s != 3 {
			t.Errorf("%q is taken for %d", text, s)
		}
	}
}
