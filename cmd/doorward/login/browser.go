package login

import (
	"os/exec"
	"runtime"
)

// FindBrowser returns a program that opens a URL in a browser on this machine, or "" if there is none. In an SSH session there is
// none, because the user's browser could not reach this machine's loopback address.
func FindBrowser(getenv func(string) string) string {
	program := getenv("BROWSER")
	switch {
	case getenv("SSH_CONNECTION") != "" || getenv("SSH_TTY") != "":
		return ""
	case program != "":
	case runtime.GOOS == "darwin":
		program = "open"
	case getenv("DISPLAY") != "" || getenv("WAYLAND_DISPLAY") != "":
		program = "xdg-open"
	}
	path, err := exec.LookPath(program)
	if err != nil {
		return ""
	}
	return path
}
