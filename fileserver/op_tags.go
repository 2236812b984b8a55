package fileserver

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

// S3's limits for a tag, in characters.
const (
	maxTagKey   = 128
	maxTagValue = 256
)

const versionHeader = "X-Amz-Version-Id"

// checkTags returns nil for no tags. Package s3 has checked their number, and that their keys are unique.
func checkTags(list []s3.Tag) (tags map[string]string, _ error) {
	const advice = "It can have at most %d letters, digits, spaces and characters of +-=._:/@."
	for _, t := range list {
		if !isTagText(t.Name, maxTagKey) {
			return nil, fault.BadRequest(s3.InvalidTag, fmt.Sprintf("The key of a tag is invalid. "+advice, maxTagKey), "TagKey", t.Name)
		}
		if !isTagText(t.Value, maxTagValue) {
			return nil, fault.BadRequest(s3.InvalidTag, fmt.Sprintf("The value of a tag is invalid. "+advice, maxTagValue), "TagKey", t.Name, "TagValue", t.Value)
		}
		if tags == nil {
			tags = map[string]string{}
		}
		tags[t.Name] = t.Value
	}
	return tags, nil
}

func isTagText(text string, limit int) bool {
	isForeign := func(c rune) bool {
		return !unicode.In(c, unicode.Letter, unicode.Number, unicode.Z) && !strings.ContainsRune("+-=._:/@", c)
	}
	return utf8.RuneCountInString(text) <= limit && !strings.ContainsFunc(text, isForeign)
}

// encodeTags returns the value of [call.Tags].
func encodeTags(list []s3.Tag) ([]byte, error) {
	tags, err := checkTags(list)
	if err != nil || tags == nil {
		return []byte("{}"), err
	}
	return json.Marshal(tags)
}

func (x *exchange) readTags(parse func([]byte) ([]s3.Tag, error)) ([]s3.Tag, error) {
	document, err := x.readSetting(maxSettingDocument)
	if err != nil {
		return nil, err
	}
	return parse(document)
}

func (x *exchange) writeTags(tags map[string]string) error {
	d := newDocument("Tagging")
	d.nest("TagSet", func() {
		for _, key := range slices.Sorted(maps.Keys(tags)) {
			d.nest("Tag", func() {
				d.add("Key", key)
				d.add("Value", tags[key])
			})
		}
	})
	return x.write(d)
}

func (x *exchange) getBucketTags() error {
	stored, err := x.requireSetting(call.Tags, fault.NoTags)
	if err != nil {
		return err
	}
	var tags map[string]string
	if err := json.Unmarshal(stored, &tags); err != nil {
		return fmt.Errorf("the tags of the bucket %s are damaged: %w", x.Bucket, err)
	}
	return x.writeTags(tags)
}

func (x *exchange) putBucketTags() error {
	list, err := x.readTags(s3.ParseBucketTagging)
	if err != nil {
		return err
	}
	stored, err := encodeTags(list)
	if err != nil {
		return err
	}
	return x.noContent(x.files.WriteSetting(&x.Request, call.Tags, stored))
}

func (x *exchange) deleteBucketTags() error { return x.deleteSetting(call.Tags) }

func (x *exchange) getObjectTags() error {
	tags, err := x.files.ReadTags(&x.Request)
	if err != nil {
		return err
	}
	x.set(versionHeader, x.Version)
	return x.writeTags(tags)
}

func (x *exchange) putObjectTags() error {
	list, err := x.readTags(s3.ParseObjectTagging)
	if err != nil {
		return err
	}
	return x.replaceObjectTags(list)
}

func (x *exchange) deleteObjectTags() error { return x.noContent(x.replaceObjectTags(nil)) }

func (x *exchange) replaceObjectTags(list []s3.Tag) error {
	tags, err := checkTags(list)
	if err != nil {
		return err
	}
	if err := x.files.WriteTags(&x.Request, tags); err != nil {
		return err
	}
	x.set(versionHeader, x.Version)
	return nil
}
