package gateway

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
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
		return x.writeDeleteResult()
	}
	if err := x.forwardRequest(); err != nil {
		return err
	}
	return x.writeDeleteResult()
}

// readVersions records the version ID of each object of a DeleteObjects request.
func (x *exchange) readVersions() error {
	if !bytes.Contains(x.document, []byte("VersionId")) {
		return nil
	}
	list, err := x.parseDeletion()
	for i, o := range list.Objects {
		x.listed[i].version = o.VersionID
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
	if !slices.ContainsFunc(x.listed, func(o object) bool { return o.denial != nil || o.absent }) {
		return true, nil
	}
	list, err := x.parseDeletion()
	if err != nil {
		return false, err
	}
	x.quiet = strings.EqualFold(strings.TrimSpace(list.Quiet), "true")
	left := list.Objects[:0]
	for i, o := range list.Objects {
		if x.listed[i].denial == nil && !x.listed[i].absent && o.Key == x.listed[i].key {
			left = append(left, o)
		}
	}
	if list.Objects = left; len(left) == 0 {
		return false, nil
	}
	x.document, err = xml.Marshal(list)
	x.rewritten = true
	return true, err
}

// marshalOwnResults returns the response entries for the objects that were not forwarded.
func (x *exchange) marshalOwnResults() (out []byte, err error) {
	for _, o := range x.listed {
		result := deleteResult{XMLName: xml.Name{Local: "Deleted"}, Key: o.key, VersionID: o.version}
		if o.denial != nil {
			result.XMLName.Local, result.Code, result.Message = "Error", o.denial.Code, o.denial.Message
		} else if !o.absent || x.quiet {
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

// checkDeleteConditions rejects the entries of a DeleteObjects request that have a precondition or a version ID that
// the server would ignore.
func (x *exchange) checkDeleteConditions() error {
	has := func(field string) bool { return bytes.Contains(x.document, []byte(field)) }
	var refused, unversioned error
	if has("ETag") || has("Size") || has("LastModifiedTime") {
		refused = x.checkFeature(s3.OpDeleteObjects, compat.Preconditions, "ETag, Size and LastModifiedTime")
	}
	if has("VersionId") {
		unversioned = x.checkVersionDeletion()
	}
	if refused == nil && unversioned == nil {
		return nil
	}
	list, err := x.parseDeletion()
	if err != nil {
		return err
	}
	for i, o := range list.Objects {
		why := error(nil)
		if o.ETag+o.Size+o.LastModifiedTime != "" {
			why = refused
		}
		if why == nil && namesVersion(o.VersionID) {
			why = unversioned
		}
		if x.listed[i].denial == nil && why != nil {
			x.listed[i].denial, _ = errors.AsType[*sigv4.Error](why)
		}
	}
	return nil
}

var errList = newS3Error("MalformedXML", http.StatusBadRequest, "The list of objects is not well-formed.")

const endOfResult = "</DeleteResult>"

// writeDeleteResult adds the denied objects to the server's response. x.response is nil if the request was not
// forwarded.
func (x *exchange) writeDeleteResult() error {
	refused, err := x.marshalOwnResults()
	if err != nil {
		return err
	}
	text := []byte(`<?xml version="1.0" encoding="UTF-8"?>` + "\n" + `<DeleteResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">` + endOfResult)
	if x.response != nil {
		if x.response.StatusCode != http.StatusOK || len(refused) == 0 {
			return x.relayResponse()
		}
		defer x.response.Body.Close()
		if text, err = io.ReadAll(io.LimitReader(x.response.Body, 4*maxDocument)); err != nil {
			return x.mapBackendError(err)
		}
	}
	before, after, found := bytes.Cut(text, []byte(endOfResult))
	if !found { // an empty result may be <DeleteResult/>
		before, after = []byte("<DeleteResult>"), nil
	}
	return x.writeXML(append(append(append(append([]byte(nil), before...), refused...), endOfResult...), after...))
}
