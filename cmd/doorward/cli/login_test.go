package cli

import "testing"

func TestAProfileOnWindowsHasOnlyASCII(t *testing.T) {
	t.Parallel()
	for _, row := range []struct{ name, system, path, short, want string }{
		{"an ASCII path is kept", "windows", `C:\Users\annabelle\d.exe`, `C:\Users\ANNABE~1\d.exe`, `C:\Users\annabelle\d.exe`},
		{"a space is quoted", "windows", `C:\My Tools\d.exe`, `C:\MYTOOL~1\d.exe`, `"C:\My Tools\d.exe"`},
		{"another path is shortened", "windows", `C:\Ágnes\d.exe`, `C:\GNES~1\d.exe`, `C:\GNES~1\d.exe`},
		{"a short path is quoted too", "windows", `C:\R&D\Ágnes\d.exe`, `C:\R&D\GNES~1\d.exe`, `"C:\R&D\GNES~1\d.exe"`},
		{"a path without a short form is rejected", "windows", `C:\Ágnes\d.exe`, `C:\Ágnes\d.exe`, ""},
		{"other systems accept any path", "linux", "/Ágnes B/d", "", "'/Ágnes B/d'"},
	} {
		got, err := quoteProgram(row.path, row.system, func(string) string { return row.short })
		if got != row.want || (err != nil) != (row.want == "") {
			t.Errorf("%s: got %s, %v; want %s", row.name, got, err, row.want)
		}
	}
}
