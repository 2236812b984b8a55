package fileserver

import (
	"bytes"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/fileserver/internal/checksum"
)

const xmlDeclaration = `<?xml version="1.0" encoding="UTF-8"?>` + "\n"

// document is the XML of a response. Package xml would take a fifth of the time of a listing.
type document struct {
	text []byte
	root string
}

func newDocument(root string) *document {
	return &document{append(make([]byte, 0, 512), xmlDeclaration+"<"+root+` xmlns="http://s3.amazonaws.com/doc/2006-03-01/">`...), root}
}

// finish returns the complete text.
func (d *document) finish() []byte {
	d.close(d.root)
	return d.text
}

func (d *document) open(name string) { d.text = append(append(append(d.text, '<'), name...), '>') }

func (d *document) close(name string) { d.text = append(append(append(d.text, "</"...), name...), '>') }

// nest adds an element with the children that add adds.
func (d *document) nest(name string, add func()) {
	d.open(name)
	add()
	d.close(name)
}

func (d *document) add(name, value string) { d.text = sigv4.AppendElement(d.text, name, value) }

// addOptional omits an empty value.
func (d *document) addOptional(name, value string) {
	if value != "" {
		d.add(name, value)
	}
}

func (d *document) addInt(name string, value int64) {
	d.nest(name, func() { d.text = strconv.AppendInt(d.text, value, 10) })
}

func (d *document) addBool(name string, value bool) { d.add(name, strconv.FormatBool(value)) }

// addTime writes whole seconds, so that a listing has the date of the header Last-Modified.
func (d *document) addTime(name string, value time.Time) {
	d.nest(name, func() {
		d.text = value.UTC().AppendFormat(d.text, time.RFC3339)
		d.text = append(d.text[:len(d.text)-len("Z")], ".000Z"...)
	})
}

// addOwner adds an element that names the server's access key.
func (d *document) addOwner(name, key string) {
	d.nest(name, func() { d.add("ID", key) })
}

// addChecksum adds the value of a checksum, if it has one.
func (d *document) addChecksum(sum checksum.Sum) {
	if sum.Value != "" {
		d.add("Checksum"+sum.Algorithm, sum.Value)
	}
}

// addKind adds the algorithm and the type of a checksum, if it has them.
func (d *document) addKind(sum checksum.Sum) {
	d.addOptional("ChecksumAlgorithm", sum.Algorithm)
	d.addOptional("ChecksumType", sum.Type)
}

// write responds with a document.
func (x *exchange) write(d *document) error {
	x.writeXML(d.finish())
	return nil
}

func (x *exchange) writeXML(text []byte) {
	x.set("Content-Type", "application/xml")
	if x.in.Method != http.MethodHead {
		x.setBody(io.NopCloser(bytes.NewReader(text)), int64(len(text)))
	}
}
