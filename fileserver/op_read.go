package fileserver

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/download"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

const markerHeader = "X-Amz-Delete-Marker"

// overrides has the headers that a download can set, by their query parameters.
var overrides = map[string]string{
	"response-cache-control": "Cache-Control", "response-content-disposition": "Content-Disposition", "response-content-encoding": "Content-Encoding",
	"response-content-language": "Content-Language", "response-content-type": "Content-Type", "response-expires": "Expires",
}

// openObject sets the date and the version ID, also for a delete marker.
func (x *exchange) openObject() (*call.Object, error) {
	o, err := x.files.OpenObject(&x.Request)
	if o != nil {
		x.set("Last-Modified", o.Modified.UTC().Format(http.TimeFormat))
		x.set(versionHeader, o.Version)
	}
	if o != nil && o.IsMarker {
		x.set(markerHeader, "true")
	}
	return o, err
}

// getObject also serves HeadObject.
func (x *exchange) getObject() error {
	part, err := x.readPartNumber()
	if err != nil {
		return err
	}
	if part != 0 && x.get("Range") != "" {
		return fault.InvalidRequest("A download can have either Range or partNumber.")
	}
	mode := x.get("X-Amz-Checksum-Mode")
	if mode != "" && !strings.EqualFold(mode, "ENABLED") {
		return fault.InvalidRequest("x-amz-checksum-mode must be ENABLED.")
	}
	o, err := x.openObject()
	if err != nil {
		return err
	}
	err = x.sendObject(o, part, mode != "")
	if x.out.Body == http.NoBody {
		o.File.Close()
	}
	return err
}

func (x *exchange) sendObject(o *call.Object, part int32, sendsChecksum bool) error {
	err := x.readConditions("").Check(o.ETag, o.Modified)
	if err == condition.ErrNotModified {
		x.out.StatusCode = http.StatusNotModified
		x.setCacheHeaders(o)
		return nil
	}
	if err != nil {
		return err
	}
	r, isPartial, err := x.selectRange(o, part)
	if err != nil {
		return err
	}
	if err := x.setContent(o, r); err != nil {
		return err
	}
	if isPartial {
		x.out.StatusCode = http.StatusPartialContent
		x.set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", r.Start, r.Start+r.Length-1, o.Size))
	}
	if part != 0 && o.PartEnds != nil {
		x.set("X-Amz-Mp-Parts-Count", strconv.Itoa(len(o.PartEnds)))
	}
	if sendsChecksum && r.Length == o.Size {
		x.setChecksum(o.Checksum)
	} else if sendsChecksum && part != 0 { // the checksums of parts are not stored
		x.set("X-Amz-Checksum-Type", o.Checksum.Type)
	}
	x.setObjectHeaders(o)
	return nil
}

func (x *exchange) selectRange(o *call.Object, part int32) (_ download.Range, isPartial bool, _ error) {
	switch {
	case part != 0:
		ends := o.PartEnds
		if ends == nil {
			ends = []int64{o.Size}
		}
		r, err := download.FindPart(ends, part)
		return r, r.Length > 0, err
	case condition.AllowsRange(x.get("If-Range"), o.ETag, o.Modified):
		return download.ParseRange(x.get("Range"), o.Size)
	}
	return download.Range{Length: o.Size}, false, nil
}

// setContent fails if the first block of the range is damaged.
func (x *exchange) setContent(o *call.Object, r download.Range) error {
	if x.Operation != s3.OpGetObject || r.Length == 0 {
		x.setBody(nil, r.Length)
		return nil
	}
	var verify download.Verify
	if o.NewVerify != nil {
		verify = o.NewVerify(r.Start, r.Length)
	}
	body, err := download.NewSection(o.File, r.Start, r.Length, verify)
	if err == nil {
		x.setBody(body, r.Length)
	}
	return err
}

// setCacheHeaders sets those that a cache also needs in a 304 response.
func (x *exchange) setCacheHeaders(o *call.Object) {
	x.set("Etag", o.ETag)
	x.set("Cache-Control", o.CacheControl)
	x.set("Expires", o.Expires)
}

func (x *exchange) setObjectHeaders(o *call.Object) {
	if o.ContentType == "" {
		o.ContentType = download.ContentTypeOf(x.Key)
	}
	x.set("Accept-Ranges", "bytes")
	x.set("X-Amz-Storage-Class", storageClass)
	x.setCacheHeaders(o)
	x.setDescription(&o.Description)
	setExpiration(x.out.Header, o.Expiration)
	for parameter, values := range x.query {
		if header := overrides[parameter]; header != "" {
			x.set(header, values[0])
		}
	}
}

// attributeNames has the elements that GetObjectAttributes can return.
var attributeNames = []string{"ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize"}

func (x *exchange) readAttributeNames() (names []string, _ error) {
	const header = "X-Amz-Object-Attributes"
	if x.get(header) == "" {
		return nil, fault.InvalidRequest("The header x-amz-object-attributes is missing.")
	}
	for name := range strings.SplitSeq(x.getList(header), ",") {
		name = strings.TrimSpace(name)
		if !slices.Contains(attributeNames, name) {
			return nil, fault.InvalidArgument(strings.ToLower(header), name, "a list of "+strings.Join(attributeNames, ", "))
		}
		names = append(names, name)
	}
	return names, nil
}

func (x *exchange) getAttributes() error {
	names, err := x.readAttributeNames()
	if err != nil {
		return err
	}
	o, err := x.openObject()
	if o != nil && o.IsMarker {
		return fault.ErrNoSuchKey
	}
	if err != nil {
		return err
	}
	o.File.Close()
	d := newDocument("GetObjectAttributesResponse")
	if slices.Contains(names, "ETag") {
		d.add("ETag", strings.Trim(o.ETag, `"`))
	}
	if slices.Contains(names, "Checksum") && o.Checksum.Value != "" {
		d.nest("Checksum", func() {
			d.addChecksum(o.Checksum)
			d.addOptional("ChecksumType", o.Checksum.Type)
		})
	}
	if slices.Contains(names, "ObjectParts") && o.PartEnds != nil {
		if err := x.addObjectParts(d, o.PartEnds); err != nil {
			return err
		}
	}
	if slices.Contains(names, "StorageClass") {
		d.add("StorageClass", storageClass)
	}
	if slices.Contains(names, "ObjectSize") {
		d.addInt("ObjectSize", o.Size)
	}
	return x.write(d)
}

// addObjectParts lists only the sizes of the parts, because their checksums are not stored.
func (x *exchange) addObjectParts(d *document, ends []int64) error {
	after, err1 := parseCount("x-amz-part-number-marker", x.get("X-Amz-Part-Number-Marker"), 0)
	limit, err2 := parseLimit("x-amz-max-parts", x.get("X-Amz-Max-Parts"))
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	last := max(after, min(after+limit, len(ends)))
	d.open("ObjectParts")
	d.addInt("PartsCount", int64(len(ends)))
	d.addInt("PartNumberMarker", int64(after))
	d.addInt("NextPartNumberMarker", int64(last))
	d.addInt("MaxParts", int64(limit))
	d.addBool("IsTruncated", last < len(ends))
	for number := after + 1; number <= last; number++ {
		r, _ := download.FindPart(ends, int32(number)) // the part exists
		d.nest("Part", func() {
			d.addInt("PartNumber", int64(number))
			d.addInt("Size", r.Length)
		})
	}
	d.close("ObjectParts")
	return nil
}
