package fileserver

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

const metadataPrefix = "X-Amz-Meta-"

// S3's limits for the user metadata, and for all headers of an upload, in bytes.
const (
	maxMetadata   = 2 << 10
	maxProperties = 8 << 10
)

// The headers of Object Lock.
const (
	modeHeader = "X-Amz-Object-Lock-Mode"
	dateHeader = "X-Amz-Object-Lock-Retain-Until-Date"
	holdHeader = "X-Amz-Object-Lock-Legal-Hold"
)

// readDescription returns what the headers store with a new object.
func (x *exchange) readDescription() (d call.Description, err error) {
	d.Properties, err = x.readProperties()
	if err != nil {
		return d, err
	}
	d.Tags, err = checkTags(x.tags)
	if err != nil {
		return d, err
	}
	d.Retention, err = x.readRetention()
	if err != nil {
		return d, err
	}
	hold, err := x.readChoice(holdHeader, string(call.HoldOn), string(call.HoldOff))
	d.Hold = call.Hold(hold)
	if err == nil && (hold != "" || d.Retention.Mode != "") && x.files.VersionsAndRules() == nil {
		return d, fault.ErrNoVersioning
	}
	return d, err
}

func (x *exchange) readProperties() (p call.Properties, err error) {
	p = call.Properties{
		ContentType:        cmp.Or(x.get("Content-Type"), "binary/octet-stream"),
		ContentEncoding:    strings.Join(s3.RemoveChunkedCoding(x.in.Header["Content-Encoding"]), ""),
		ContentLanguage:    x.get("Content-Language"),
		ContentDisposition: x.get("Content-Disposition"),
		CacheControl:       x.get("Cache-Control"),
		Expires:            x.get("Expires"),
		Redirect:           x.get("X-Amz-Website-Redirect-Location"),
	}
	size := len(p.ContentType) + len(p.ContentEncoding) + len(p.ContentLanguage) + len(p.ContentDisposition) + len(p.CacheControl) + len(p.Expires) + len(p.Redirect)
	if size > maxProperties {
		return p, fault.BadRequest(sigv4.RequestHeaderSectionTooLarge, "The headers of an object have at most 8 KB.", "MaxSizeAllowed", strconv.Itoa(maxProperties))
	}
	if r := p.Redirect; r != "" && r[0] != '/' && !strings.HasPrefix(r, "http://") && !strings.HasPrefix(r, "https://") {
		return p, fault.BadRequest("InvalidRedirectLocation", "x-amz-website-redirect-location must begin with /, http:// or https://.")
	}
	p.Metadata, err = readMetadata(x.in.Header)
	return p, err
}

// readMetadata accepts names in any case, because a gateway in this process passes them in lower case.
func readMetadata(header http.Header) (metadata map[string]string, _ error) {
	var size int
	for name, values := range header {
		if len(name) < len(metadataPrefix) || !strings.EqualFold(name[:len(metadataPrefix)], metadataPrefix) {
			continue
		}
		if metadata == nil {
			metadata = map[string]string{}
		}
		name, value := strings.ToLower(name[len(metadataPrefix):]), strings.Trim(strings.Join(values, ","), " \t")
		metadata[name] = value
		size += len(name) + len(value)
	}
	if size > maxMetadata {
		return nil, fault.BadRequest("MetadataTooLarge", "The names and values of the user metadata have at most 2 KB.",
			"Size", strconv.Itoa(size), "MaxSizeAllowed", strconv.Itoa(maxMetadata))
	}
	return metadata, nil
}

// readRetention returns the zero value if the request has neither header.
func (x *exchange) readRetention() (call.Retention, error) {
	mode, err := x.readChoice(modeHeader, call.Governance, call.Compliance)
	text := x.get(dateHeader)
	if err != nil || mode == "" && text == "" {
		return call.Retention{}, err
	}
	if mode == "" {
		return call.Retention{}, fault.InvalidArgument(strings.ToLower(modeHeader), mode, "set together with the date")
	}
	date, _ := time.Parse(time.RFC3339, text) // an invalid date is in the past
	return call.Retention{Mode: mode, RetainUntilDate: date}, checkRetentionDate(date, text)
}

func checkRetentionDate(date time.Time, text string) error {
	if !date.After(time.Now()) {
		return fault.InvalidArgument(strings.ToLower(dateHeader), text, "a date in the future, such as 2100-01-31T00:00:00Z")
	}
	return nil
}

// readAlgorithm returns the algorithm that a copy or a multipart upload names, or "".
func (x *exchange) readAlgorithm() (string, error) {
	algorithm := strings.ToUpper(x.get("X-Amz-Checksum-Algorithm"))
	if algorithm != "" && !checksum.IsAlgorithm(algorithm) {
		return "", fault.InvalidRequest("x-amz-checksum-algorithm is not one of S3's algorithms, such as CRC32 or SHA256.")
	}
	return algorithm, nil
}

// setDescription sets the headers with what an object has stored.
func (x *exchange) setDescription(d *call.Description) {
	x.set("Content-Type", d.ContentType)
	x.set("Content-Encoding", d.ContentEncoding)
	x.set("Content-Language", d.ContentLanguage)
	x.set("Content-Disposition", d.ContentDisposition)
	x.set("X-Amz-Website-Redirect-Location", d.Redirect)
	for name, value := range d.Metadata {
		x.out.Header.Set(metadataPrefix+name, value)
	}
	if len(d.Tags) > 0 {
		x.set("X-Amz-Tagging-Count", strconv.Itoa(len(d.Tags)))
	}
	if d.Retention.Mode != "" {
		x.set(modeHeader, d.Retention.Mode)
		x.set(dateHeader, d.Retention.RetainUntilDate.UTC().Format(time.RFC3339))
	}
	x.set(holdHeader, string(d.Hold))
}

func (x *exchange) setChecksum(sum checksum.Sum) {
	if sum.Value != "" {
		x.set(checksum.Header(sum.Algorithm), sum.Value)
		x.set("X-Amz-Checksum-Type", sum.Type)
	}
}
