package doors

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
)

// Nginx runs nginx in front of a server, with the shipped configuration but different addresses. It sends auth_request
// subrequests to the address door, or none if door is empty. Its files are in dir.
func Nginx(ctx context.Context, dir, server, door string) (address string, end func() error, err error) {
	if address, err = freeport.Address(); err != nil {
		return "", nil, err
	}
	text, err := os.ReadFile("../deploy/nginx/doorward.conf")
	if err != nil {
		return "", nil, err
	}
	changes := []string{"127.0.0.1:9000", server, "127.0.0.1:8080", address, "/run/nginx.pid", filepath.Join(dir, "pid"), "/var/log/nginx/error.log", "stderr"}
	if door == "" {
		changes = append(changes, "auth_request /.doorward;", "")
	} else {
		changes = append(changes, "127.0.0.1:8475", door)
	}
	file := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(file, []byte(strings.NewReplacer(changes...).Replace(string(text))), 0o600); err != nil {
		return "", nil, err
	}
	p, err := process.Start(ctx, filepath.Join(dir, "log"), nil, "/usr/sbin/nginx", "-g", "daemon off;", "-c", file)
	if err != nil {
		return "", nil, err
	}
	return address, p.Stop, p.Until(ctx, func() error {
		c, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return c.Close()
	})
}
