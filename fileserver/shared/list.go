//go:build linux

package shared

import (
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/listing"
)

// ListObjects implements [fileserver.Backend].
func (s *server) ListObjects(in *call.Request, entries *listing.Page) error {
	r, err := s.begin(in, in.Bucket, "")
	if err != nil {
		return err
	}
	p := page{r, entries}
	return p.read()
}
