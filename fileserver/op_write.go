package fileserver

import (
	"cmp"
	"net/http"
	"strconv"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

const sourceVersionHeader = "X-Amz-Copy-Source-Version-Id"

func (x *exchange) putObject() error {
	d, err := x.readDescription()
	if err != nil {
		return err
	}
	conditions, err := x.readWriteConditions()
	if err != nil {
		return err
	}
	body, err := x.readContent()
	if err != nil {
		return err
	}
	body.Checksum.Algorithm = cmp.Or(body.Checksum.Algorithm, checksum.Default)
	o, err := x.files.PutObject(&x.Request, d, body, conditions)
	if err != nil {
		return err
	}
	x.set("Etag", o.ETag)
	x.set(versionHeader, o.Version)
	x.set("X-Amz-Object-Size", strconv.FormatInt(body.Size, 10))
	x.setChecksum(o.Checksum)
	setExpiration(x.out.Header, o.Expiration)
	return nil
}

// readCopy returns what the copies to an object and to a part have in common.
func (x *exchange) readCopy() (*call.Copy, error) {
	switch {
	case x.length != 0:
		return nil, fault.InvalidRequest("A copy cannot have a body.")
	case x.get("If-Match") != "" || x.get("If-None-Match") != "":
		return nil, fault.NotImplemented("This S3 server has no conditions for the target of a copy.")
	case !call.IsBucketName(x.source.Bucket):
		return nil, fault.InvalidBucketName.For(x.source.Bucket)
	}
	source := x.Request
	source.Name = x.source
	source.Operation = s3.OpGetObject
	err := x.files.CheckRequest(&source)
	x.Remarks = source.Remarks
	return &call.Copy{Source: x.source, Conditions: x.readConditions("X-Amz-Copy-Source-")}, err
}

func (x *exchange) copyObject() error {
	c, err := x.readCopy()
	if err != nil {
		return err
	}
	if err := x.describeCopy(c); err != nil {
		return err
	}
	return x.serveSlowly(func(r *call.Request, header http.Header) (*document, error) {
		o, err := x.files.CopyObject(r, c)
		if err != nil {
			return nil, err
		}
		setVersions(header, o.Version, c.Source.Version)
		setExpiration(header, o.Expiration)
		d := newDocument("CopyObjectResult")
		d.addTime("LastModified", o.Modified)
		addStored(d, o)
		return d, nil
	})
}

// describeCopy adds what a copy stores with its object.
func (x *exchange) describeCopy(c *call.Copy) (err error) {
	c.Description, err = x.readDescription()
	if err != nil {
		return err
	}
	c.ReplacesProperties, err = x.isReplacing("X-Amz-Metadata-Directive")
	if err != nil {
		return err
	}
	c.ReplacesTags, err = x.isReplacing("X-Amz-Tagging-Directive")
	if err != nil {
		return err
	}
	c.Algorithm, err = x.readAlgorithm()
	return err
}

func (x *exchange) isReplacing(header string) (bool, error) {
	directive, err := x.readChoice(header, "COPY", "REPLACE")
	return directive == "REPLACE", err
}

// setVersions sets the IDs of a new version and of its source. Each can be empty.
func setVersions(header http.Header, version, source string) {
	for name, id := range map[string]string{versionHeader: version, sourceVersionHeader: source} {
		if id != "" {
			header.Set(name, id)
		}
	}
}

// addStored adds the ETag and the checksum of a new object.
func addStored(d *document, o *call.Object) {
	d.add("ETag", o.ETag)
	d.addChecksum(o.Checksum)
	if o.Checksum.Value != "" {
		d.addOptional("ChecksumType", o.Checksum.Type)
	}
}
