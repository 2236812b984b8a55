package fileserver

import (
	"cmp"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/internal/fileprotocol"
)

const (
	regionHeader = "X-Amz-Bucket-Region"
	maxBuckets   = 10000 // of a response
)

// listBuckets responds to the gateway's poll with findings and no buckets, because reading those could hang.
func (x *exchange) listBuckets() error {
	x.set(fileprotocol.LengthHeader, "true")
	if x.files.VersionsAndRules() != nil {
		x.set(fileprotocol.OfferedHeader, "true")
	}
	limit, err := parseCount("max-buckets", x.query.Get("max-buckets"), maxBuckets)
	if err != nil || limit < 1 || limit > maxBuckets {
		return fault.InvalidArgument("max-buckets", x.query.Get("max-buckets"), "an integer from 1 to 10000")
	}
	var names []string
	if x.get(fileprotocol.HealthHeader) != "" {
		x.reportFindings()
	} else {
		names, err = x.files.ListBuckets(&x.Request)
	}
	if err != nil {
		return err
	}
	d := newDocument("ListAllMyBucketsResult")
	d.addOwner("Owner", x.config.AccessKey)
	d.open("Buckets")
	next, err := x.addBuckets(d, names, limit)
	if err != nil {
		return err
	}
	d.close("Buckets")
	d.addOptional("ContinuationToken", next)
	d.addOptional("Prefix", x.query.Get("prefix"))
	return x.write(d)
}

// addBuckets omits only the buckets that were deleted meanwhile. It returns the token of the next page, or "".
func (x *exchange) addBuckets(d *document, names []string, limit int) (string, error) {
	last := x.query.Get("continuation-token")
	for _, name := range names {
		if name <= last || !strings.HasPrefix(name, x.query.Get("prefix")) {
			continue
		}
		if limit == 0 {
			return last, nil
		}
		created, err := x.files.ReadCreationTime(name)
		if durable.IsMissing(err) {
			continue
		}
		if err != nil {
			return "", err
		}
		d.nest("Bucket", func() {
			d.add("Name", name)
			d.addTime("CreationDate", created)
			d.add("BucketRegion", region)
		})
		last = name
		limit--
	}
	return "", nil
}

func (x *exchange) createBucket() error {
	ownership, err := x.readChoice("X-Amz-Object-Ownership", ownerships...)
	if err != nil {
		return err
	}
	if !x.hasPrivateACL() {
		return fault.BadRequest("InvalidBucketAclWithObjectOwnership", noACLs)
	}
	bucket := call.Bucket{HasLock: strings.EqualFold(x.get("X-Amz-Bucket-Object-Lock-Enabled"), "true")}
	if bucket.HasLock && x.files.VersionsAndRules() == nil {
		return fault.ErrNoVersioning
	}
	bucket.Settings = map[call.Setting][]byte{call.Ownership: []byte(cmp.Or(ownership, call.OwnerEnforced))}
	if err := x.readConfiguration(&bucket); err != nil {
		return err
	}
	if err := x.files.CreateBucket(&x.Request, bucket); err != nil {
		return err
	}
	x.set("Location", "/"+x.Bucket)
	x.set("X-Amz-Bucket-Arn", "arn:aws:s3:::"+x.Bucket)
	return nil
}

// readConfiguration adds the tags in the document of CreateBucket.
func (x *exchange) readConfiguration(bucket *call.Bucket) error {
	document, err := x.readDocument(maxSettingDocument)
	if err != nil {
		return err
	}
	location, tags, err := s3.ParseBucketConfiguration(document)
	if err != nil {
		return err
	}
	if location != "" {
		return fault.BadRequest("InvalidLocationConstraint", "This server has only the region "+region+", which takes no location constraint.", "LocationConstraint", location)
	}
	if len(tags) > 0 {
		bucket.Settings[call.Tags], err = encodeTags(tags)
	}
	return err
}

func (x *exchange) headBucket() error {
	x.set(regionHeader, region)
	x.set("X-Amz-Access-Point-Alias", "false")
	return nil
}

func (x *exchange) getBucketLocation() error { return x.write(newDocument("LocationConstraint")) }

func (x *exchange) deleteBucket() error { return x.noContent(x.files.DeleteBucket(&x.Request)) }

// requireSetting returns a setting of the bucket, or the error for its absence.
func (x *exchange) requireSetting(name call.Setting, missing fault.BucketError) ([]byte, error) {
	value, err := x.files.ReadSetting(x.Bucket, name)
	if err == nil && value == nil {
		return nil, missing.For(x.Bucket)
	}
	return value, err
}

func (x *exchange) deleteSetting(name call.Setting) error {
	return x.noContent(x.files.WriteSetting(&x.Request, name, nil))
}
