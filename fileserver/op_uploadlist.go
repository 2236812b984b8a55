package fileserver

import (
	"cmp"
	"errors"
	"io/fs"

	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/multipart"
)

func (x *exchange) listUploads() (err error) {
	q := multipart.UploadQuery{
		Prefix: x.query.Get("prefix"), Delimiter: x.query.Get("delimiter"), KeyMarker: x.query.Get("key-marker"), IDMarker: x.query.Get("upload-id-marker"),
	}
	q.Limit, err = parseLimit("max-uploads", x.query.Get("max-uploads"))
	if err != nil {
		return err
	}
	all, err := x.files.ListUploads(&x.Request, q.Prefix)
	if err != nil {
		return err
	}
	page := q.Select(all)
	l := x.newList("ListMultipartUploadsResult", page.NextKey != "")
	l.add("Bucket", x.Bucket)
	l.addKey("KeyMarker", q.KeyMarker)
	l.add("UploadIdMarker", q.IDMarker)
	l.addKey("NextKeyMarker", page.NextKey)
	l.add("NextUploadIdMarker", page.NextID)
	l.addInt("MaxUploads", int64(q.Limit))
	for _, u := range page.Uploads {
		l.nest("Upload", func() {
			l.addKey("Key", u.Key)
			l.add("UploadId", u.ID)
			l.addTime("Initiated", u.Initiated)
			addUploadOwner(l.document)
			l.addKind(u.Kind)
		})
	}
	l.addPrefixes(page.Prefixes)
	return x.write(l.document)
}

// addUploadOwner names no user, because the server does not know the gateway's users.
func addUploadOwner(d *document) {
	d.addOwner("Initiator", "")
	d.addOwner("Owner", "")
	d.add("StorageClass", storageClass)
}

func (x *exchange) listParts() error {
	after, err1 := parseCount("part-number-marker", x.query.Get("part-number-marker"), 0)
	limit, err2 := parseLimit("max-parts", x.query.Get("max-parts"))
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	parts, err := x.files.OpenParts(&x.Request)
	if err != nil {
		return err
	}
	d := newDocument("ListPartsResult")
	d.add("Bucket", x.Bucket)
	d.add("Key", x.Key)
	d.add("UploadId", x.Upload)
	addUploadOwner(d)
	d.addKind(parts.Kind)
	err = addParts(d, parts, after, cmp.Or(limit, maxPage)) // some SDKs send 0 for no limit
	if errors.Is(err, fs.ErrNotExist) {
		return fault.NoSuchUpload(x.Upload)
	}
	if err != nil {
		return err
	}
	return x.write(d)
}

func addParts(d *document, parts multipart.Parts, after, limit int) error {
	numbers, err := multipart.ReadNumbers(parts.Files, parts.Dir, after)
	if err != nil {
		return err
	}
	page, next := numbers[:min(len(numbers), limit)], 0
	if len(page) > 0 {
		next = page[len(page)-1]
	}
	d.addInt("PartNumberMarker", int64(after))
	d.addInt("NextPartNumberMarker", int64(next))
	d.addInt("MaxParts", int64(limit))
	d.addBool("IsTruncated", len(page) < len(numbers))
	for _, number := range page {
		p, modified, err := parts.Load(int32(number))
		if err != nil {
			return err
		}
		d.nest("Part", func() {
			d.addInt("PartNumber", int64(number))
			d.addTime("LastModified", modified)
			d.add("ETag", p.ETag)
			d.addInt("Size", p.Size)
			d.addChecksum(p.Checksum)
		})
	}
	return nil
}
