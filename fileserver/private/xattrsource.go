package private

import "golang.org/x/sys/unix"

// attributeSource reads the extended attributes of one file.
type attributeSource struct {
	path string
	fd   int // negative if each call resolves the path
}

// openSource opens a noncurrent version, because resolving its long path takes longer than reading an attribute. Other files
// have short paths. If the file cannot be opened, the calls with its path report why.
func openSource(at location) attributeSource {
	s := attributeSource{at.path(), -1}
	if at.isNoncurrent {
		s.fd, _ = unix.Open(s.path, unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	}
	return s
}

func (s attributeSource) list(buffer []byte) (int, error) {
	if s.fd < 0 {
		return unix.Listxattr(s.path, buffer)
	}
	return unix.Flistxattr(s.fd, buffer)
}

func (s attributeSource) get(name string, buffer []byte) (int, error) {
	if s.fd < 0 {
		return unix.Getxattr(s.path, name, buffer)
	}
	return unix.Fgetxattr(s.fd, name, buffer)
}

func (s attributeSource) close() {
	if s.fd >= 0 {
		_ = unix.Close(s.fd) // nothing was written
	}
}
