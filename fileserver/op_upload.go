package fileserver

import (
	"cmp"
	"encoding/xml"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/multipart"
)

const typeHeader = "X-Amz-Checksum-Type"

// readKind returns the algorithm and the type of checksum that a new upload names, or the zero value.
func (x *exchange) readKind() (checksum.Sum, error) {
	algorithm, err := x.readAlgorithm()
	kind := checksum.Sum{Algorithm: algorithm, Type: strings.ToUpper(x.get(typeHeader))}
	if err != nil || kind == (checksum.Sum{}) {
		return kind, err
	}
	if algorithm == checksum.Default {
		kind.Type = cmp.Or(kind.Type, checksum.FullObject)
	}
	kind.Type = cmp.Or(kind.Type, checksum.Composite)
	if kind.Type == checksum.FullObject && checksum.IsCRC(algorithm) || kind.Type == checksum.Composite && algorithm != "" && algorithm != checksum.Default {
		return kind, nil
	}
	return kind, fault.InvalidRequest("x-amz-checksum-type needs an algorithm. FULL_OBJECT takes a CRC, and COMPOSITE any algorithm but CRC64NVME.")
}

func (x *exchange) createUpload() error {
	if strings.HasSuffix(x.Key, "/") {
		return fault.ErrFolderContent
	}
	description, err := x.readDescription()
	if err != nil {
		return err
	}
	kind, err := x.readKind()
	if err != nil {
		return err
	}
	id, err := x.files.CreateUpload(&x.Request, description, kind)
	if err != nil {
		return err
	}
	x.set("X-Amz-Checksum-Algorithm", kind.Algorithm)
	x.set(typeHeader, kind.Type)
	d := newDocument("InitiateMultipartUploadResult")
	d.add("Bucket", x.Bucket)
	d.add("Key", x.Key)
	d.add("UploadId", id)
	return x.write(d)
}

func (x *exchange) putPart() error {
	number, err := x.readPartNumber()
	if err != nil {
		return err
	}
	body, err := x.readContent()
	if err != nil {
		return err
	}
	part, err := x.files.PutPart(&x.Request, number, body)
	if err != nil {
		return err
	}
	part.Checksum.Type = ""
	x.set("Etag", part.ETag)
	x.setChecksum(part.Checksum)
	return nil
}

func (x *exchange) copyPart() error {
	number, err := x.readPartNumber()
	if err != nil {
		return err
	}
	c, err := x.readCopy()
	if err != nil {
		return err
	}
	c.Range = x.get("X-Amz-Copy-Source-Range")
	return x.serveSlowly(func(r *call.Request, header http.Header) (*document, error) {
		part, err := x.files.CopyPart(r, number, c)
		if err != nil {
			return nil, err
		}
		setVersions(header, "", c.Source.Version)
		d := newDocument("CopyPartResult")
		d.addTime("LastModified", time.Now())
		d.add("ETag", part.ETag)
		d.addChecksum(part.Checksum)
		return d, nil
	})
}

// partChecksum is the first checksum among the further elements of a listed part.
type partChecksum string

// UnmarshalXML implements [xml.Unmarshaler].
func (c *partChecksum) UnmarshalXML(d *xml.Decoder, start xml.StartElement) error {
	if algorithm, ok := strings.CutPrefix(start.Name.Local, "Checksum"); *c != "" || !ok || !checksum.IsAlgorithm(algorithm) {
		return d.Skip()
	}
	return d.DecodeElement((*string)(c), &start)
}

// parseParts reads the document of a completion.
func parseParts(document []byte) (parts []multipart.Listed, _ error) {
	var listed struct {
		Part []struct {
			PartNumber *int32
			ETag       *string
			Checksum   partChecksum `xml:",any"`
		}
	}
	if err := decodeXML(document, &listed); err != nil {
		return nil, err
	}
	for i, p := range listed.Part {
		switch {
		case p.PartNumber == nil || p.ETag == nil:
			return nil, fault.MalformedXML("Each part needs a PartNumber and an ETag.")
		case *p.PartNumber < 1:
			return nil, fault.InvalidArgument("PartNumber", strconv.Itoa(int(*p.PartNumber)), "at least 1")
		case i > 0 && *p.PartNumber <= parts[i-1].Number:
			return nil, fault.BadRequest("InvalidPartOrder", "The parts must be listed once each, in ascending order.")
		}
		parts = append(parts, multipart.Listed{Number: *p.PartNumber, ETag: *p.ETag, Checksum: string(p.Checksum)})
	}
	if parts == nil {
		return nil, fault.MalformedXML("A completion needs at least one part.")
	}
	return parts, nil
}

func (x *exchange) readCompletion() (_ *multipart.Completion, err error) {
	c := &multipart.Completion{Upload: x.Upload}
	c.Checksum, err = x.findChecksum()
	if err != nil {
		return nil, err
	}
	c.Checksum.Type = strings.ToUpper(x.get(typeHeader))
	c.Size, err = x.readSize("X-Amz-Mp-Object-Size")
	if err != nil {
		return nil, err
	}
	c.Conditions, err = x.readWriteConditions()
	if err != nil {
		return nil, err
	}
	document, err := x.readDocumentWith(checksum.Sum{}, maxListDocument) // the checksum in the headers is that of the object
	if err != nil {
		return nil, err
	}
	c.Parts, err = parseParts(document)
	return c, err
}

func (x *exchange) completeUpload() error {
	c, err := x.readCompletion()
	if err != nil {
		return err
	}
	location := string(sigv4.AppendEscaped([]byte("http://"+x.in.Host+"/"+x.Bucket+"/"), x.Key, true))
	return x.serveSlowly(func(r *call.Request, header http.Header) (*document, error) {
		o, err := x.files.CompleteUpload(r, c)
		if err != nil {
			return nil, err
		}
		setVersions(header, o.Version, "")
		setExpiration(header, o.Expiration)
		d := newDocument("CompleteMultipartUploadResult")
		d.add("Location", location)
		d.add("Bucket", r.Bucket)
		d.add("Key", r.Key)
		addStored(d, o)
		return d, nil
	})
}

func (x *exchange) abortUpload() error {
	initiated, err := x.readExactDate("X-Amz-If-Match-Initiated-Time")
	if err != nil {
		return err
	}
	return x.noContent(x.files.AbortUpload(&x.Request, initiated))
}
