package s3

import (
	"strings"
)

// An S3 server that reads requests with these functions acts on the values that were authorized.

// RequestTags returns the tags in the header x-amz-tagging.
func (r *Result) RequestTags() []Tag { return r.tags }

// ParseObjectTagging returns the tags in the document of PutObjectTagging.
func ParseObjectTagging(document []byte) ([]Tag, error) {
	var r Result
	err := r.parseTagging(document, maxObjectTags)
	return r.tags, err
}

// ParseBucketTagging returns the tags in the document of PutBucketTagging.
func ParseBucketTagging(document []byte) ([]Tag, error) {
	var r Result
	err := r.parseTagging(document, maxBucketTags)
	return r.tags, err
}

// ParseBucketConfiguration reads the document of CreateBucket, which can be empty.
func ParseBucketConfiguration(document []byte) (region string, _ []Tag, _ error) {
	var r Result
	err := r.parseCreateBucket(document)
	return r.values[KeyLocationConstraint], r.tags, err
}

// Deletion is an object in the document of DeleteObjects.
type Deletion struct {
	Key, VersionID string
	IsConditional  bool // it names an ETag, a date or a size
}

// ParseDeletions reads the document of DeleteObjects.
func ParseDeletions(document []byte) (all []Deletion, isQuiet bool, _ error) {
	var r Result
	if err := r.parseDelete(document); err != nil {
		return nil, false, err
	}
	for _, d := range r.deletes {
		all = append(all, Deletion{d.Key, d.VersionID, d.compares})
	}
	return all, r.isQuiet, nil
}

// RemoveChunkedCoding removes aws-chunked, which applies only to the transfer, from the values of Content-Encoding. It keeps the spaces between the
// other codings.
func RemoveChunkedCoding(codings []string) (left []string) {
	for _, line := range codings {
		for coding := range strings.SplitSeq(line, ",") {
			if name := strings.TrimSpace(coding); name != "" && !strings.EqualFold(name, "aws-chunked") {
				left = append(left, coding)
			}
		}
	}
	if left == nil {
		return nil
	}
	return []string{strings.TrimSpace(strings.Join(left, ","))}
}
