package gateway

import (
	"bytes"
	"encoding/xml"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/iam"
)

// deletion is the body of a DeleteObjects.
type deletion struct {
	XMLName xml.Name  `xml:"Delete"`
	Objects []deleted `xml:"Object"`
	Quiet   string    `xml:"Quiet,omitempty"`
}

type deleted struct {
	Key              string
	VersionID        string `xml:"VersionId,omitempty"`
	ETag             string `xml:",omitempty"`
	LastModifiedTime string `xml:",omitempty"`
	Size             string `xml:",omitempty"`
}

// deleteResult is the response entry for one object: an element Deleted or Error.
type deleteResult struct {
	XMLName   xml.Name
	Key       string
	VersionID string   `xml:"VersionId,omitempty"`
	Code      iam.Code `xml:",omitempty"`
	Message   string   `xml:",omitempty"`
}

// deleteAllowed deletes the allowed objects of a DeleteObjects request, and reports an error for each of the others.
func (x *exchange) deleteAllowed() error {
	some, err := x.removeDeniedObjects()
	if err != nil {
		return err
	}
	if !some {
		return x.writeDeleteResult(nil)
	}
	response, err := x.forwardRequest()
	if err != nil {
		return err
	}
	return x.writeDeleteResult(response)
}

// readEntries records the version ID and the preconditions of each object of a DeleteObjects request.
func (x *exchange) readEntries() error {
	has := func(element string) bool { return bytes.Contains(x.document, []byte(element)) }
	if !has("VersionId") && !has("ETag") && !has("Size") && !has("LastModifiedTime") {
		return nil
	}
	list, err := x.parseDeletion()
	for i, o := range list.Objects {
		x.listed[i].Version = o.VersionID
		x.listed[i].IsConditional = o.ETag+o.Size+o.LastModifiedTime != ""
	}
	return err
}

// parseDeletion parses the document of a DeleteObjects request. The result has one entry for each of x.listed.
func (x *exchange) parseDeletion() (deletion, error) {
	var list deletion
	if err := xml.Unmarshal(x.document, &list); err != nil || len(list.Objects) != len(x.listed) {
		return deletion{}, errList
	}
	return list, nil
}

// removeDeniedObjects removes the denied and absent objects from the DeleteObjects document. It reports whether any object
// remains.
func (x *exchange) removeDeniedObjects() (some bool, err error) {
	if !slices.ContainsFunc(x.listed, func(o confine.Entry) bool { return o.Denial != nil || o.IsAbsent }) {
		return true, nil
	}
	list, err := x.parseDeletion()
	if err != nil {
		return false, err
	}
	x.quiet = strings.EqualFold(strings.TrimSpace(list.Quiet), "true")
	left := list.Objects[:0]
	for i, o := range list.Objects {
		if x.listed[i].Denial == nil && !x.listed[i].IsAbsent && o.Key == x.listed[i].Key {
			left = append(left, o)
		}
	}
	list.Objects = left
	if len(left) == 0 {
		return false, nil
	}
	x.document, err = xml.Marshal(list)
	x.rewritten = true
	return true, err
}

// marshalOwnResults returns the response entries for the objects that were not forwarded.
func (x *exchange) marshalOwnResults() (out []byte, err error) {
	for _, o := range x.listed {
		result := deleteResult{XMLName: xml.Name{Local: "Deleted"}, Key: o.Key, VersionID: o.Version}
		if o.Denial != nil {
			result.XMLName.Local, result.Code, result.Message = "Error", o.Denial.Code, o.Denial.Message
		} else if !o.IsAbsent || x.quiet {
			continue
		}
		text, err := xml.Marshal(result)
		if err != nil {
			return nil, err
		}
		out = append(out, text...)
	}
	return out, nil
}

var errList = newS3Error("MalformedXML", http.StatusBadRequest, "The list of objects is not well-formed.")

const endOfResult = "</DeleteResult>"

// writeDeleteResult adds the denied objects to the server's response. response is nil if the request was not
// forwarded.
func (x *exchange) writeDeleteResult(response *http.Response) error {
	refused, err := x.marshalOwnResults()
	if err != nil {
		return err
	}
	text := []byte(`<?xml version="1.0" encoding="UTF-8"?>` + "\n" + `<DeleteResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">` + endOfResult)
	if response != nil {
		if response.StatusCode != http.StatusOK || len(refused) == 0 {
			return x.relayResponse(response)
		}
		defer response.Body.Close()
		if text, err = io.ReadAll(io.LimitReader(response.Body, 4*maxDocument)); err != nil {
			return x.mapBackendError(err)
		}
	}
	before, after, found := bytes.Cut(text, []byte(endOfResult))
	if !found { // an empty result may be <DeleteResult/>
		before, after = []byte("<DeleteResult>"), nil
	}
	return x.writeXML(append(append(append(append([]byte(nil), before...), refused...), endOfResult...), after...))
}
