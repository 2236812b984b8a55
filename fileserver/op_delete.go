package fileserver

import (
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

func (x *exchange) deleteObject() (err error) {
	d := &call.Deletion{Name: x.Name}
	d.Conditions.IfMatch = x.getList("If-Match")
	d.Conditions.Size, err = x.readSize("X-Amz-If-Match-Size")
	if err != nil {
		return err
	}
	d.Conditions.Modified, err = x.readExactDate("X-Amz-If-Match-Last-Modified-Time")
	if err != nil {
		return err
	}
	if err := x.files.DeleteObjects(&x.Request, []*call.Deletion{d}); err != nil {
		return err
	}
	if d.Err != nil {
		return d.Err
	}
	x.set(versionHeader, d.Affected)
	if d.IsMarker {
		x.set(markerHeader, "true")
	}
	return x.noContent(nil)
}

func (x *exchange) readDeletions() (all []*call.Deletion, isQuiet bool, _ error) {
	sum, err := x.readBodyChecksum()
	if err != nil {
		return nil, false, err
	}
	if sum.Algorithm == "" && x.get("Content-Md5") == "" {
		return nil, false, fault.InvalidRequest("DeleteObjects needs Content-MD5 or another checksum.")
	}
	document, err := x.readDocumentWith(sum, maxListDocument)
	if err != nil {
		return nil, false, err
	}
	listed, isQuiet, err := s3.ParseDeletions(document)
	for _, d := range listed {
		if d.IsConditional {
			return nil, false, fault.NotImplemented("This S3 server has no conditions in DeleteObjects. Use DeleteObject.")
		}
		all = append(all, &call.Deletion{Name: call.Name{Bucket: x.Bucket, Key: d.Key, Version: d.VersionID}})
	}
	return all, isQuiet, err
}

// deleteObjects returns its results in the order of the request.
func (x *exchange) deleteObjects() error {
	all, isQuiet, err := x.readDeletions()
	if err != nil {
		return err
	}
	if err := x.files.DeleteObjects(&x.Request, all); err != nil {
		return err
	}
	result := newDocument("DeleteResult")
	for _, d := range all {
		if d.Err != nil {
			result.nest("Error", func() { x.addOutcome(result, d) })
		} else if !isQuiet {
			result.nest("Deleted", func() { x.addOutcome(result, d) })
		}
	}
	return x.write(result)
}

func (x *exchange) addOutcome(result *document, d *call.Deletion) {
	result.add("Key", d.Key)
	result.addOptional("VersionId", d.Version)
	if d.Err != nil {
		e := x.describeError(d.Err)
		result.add("Code", string(e.Code))
		result.add("Message", e.Message)
	} else if d.IsMarker {
		result.addBool("DeleteMarker", true)
		result.add("DeleteMarkerVersionId", d.Affected)
	}
}
