//go:build linux

package crashtest

import (
	"crypto/md5"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// state is everything that a client can read. An operation changes each fact at once or not at all.
type state struct {
	settings map[string]string    // of the buckets
	objects  map[string][]version // by key, the newest first
	uploads  map[string]parts     // by key
}

// version is an object or a delete marker. Long values are digests.
type version struct {
	content, note, tags string
	isNull, isMarker    bool
}

// parts has the ETag of each part.
type parts map[int32]string

// The settings of [state].
const (
	tagsSetting       = "tags"
	versioningSetting = "versioning"
	scratchSetting    = "scratch bucket" // "plain" or "locked"
)

func newState() state {
	return state{map[string]string{}, map[string][]version{}, map[string]parts{}}
}

func (s state) clone() state {
	return state{maps.Clone(s.settings), maps.Clone(s.objects), maps.Clone(s.uploads)}
}

func (s state) facts() map[string]string {
	facts := map[string]string{}
	for name, value := range s.settings {
		facts["setting "+name] = value
	}
	for key, versions := range s.objects {
		if len(versions) > 0 {
			facts["object "+key] = fmt.Sprintf("%+v", inListedOrder(versions))
		}
	}
	for key, parts := range s.uploads {
		facts["upload "+key] = fmt.Sprint(parts)
	}
	return facts
}

// inListedOrder moves a noncurrent null version to the end, as [compareVersions] does.
func inListedOrder(versions []version) []version {
	at := slices.IndexFunc(versions, func(v version) bool { return v.isNull })
	if at <= 0 {
		return versions
	}
	return slices.Concat(versions[:at], versions[at+1:], versions[at:at+1])
}

// adopt replaces the facts that differ from the observed ones with their values after an interrupted operation.
func (s state) adopt(observed, after state) state {
	adopted, got, old := observed.clone(), observed.facts(), s.facts()
	for key := range observed.objects { // only the model has the place of a null version
		adopted.objects[key] = after.objects[key]
		if got["object "+key] == old["object "+key] {
			adopted.objects[key] = s.objects[key]
		}
	}
	return adopted
}

// compare fails for each fact that has neither its value before an interrupted operation nor its value after it.
func (s state) compare(before, after state) error {
	got, old, wanted := s.facts(), before.facts(), after.facts()
	names := maps.Clone(got)
	maps.Copy(names, wanted)
	var lost []string
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if got[name] != old[name] && got[name] != wanted[name] {
			lost = append(lost, fmt.Sprintf("%s is %q, want %q (before: %q)", name, got[name], wanted[name], old[name]))
		}
	}
	if len(lost) > 0 {
		return fmt.Errorf("%s", strings.Join(lost, "\n"))
	}
	return nil
}

// current returns the current version, unless that is a delete marker.
func (s state) current(key string) (version, bool) {
	if len(s.objects[key]) == 0 {
		return version{}, false
	}
	return s.objects[key][0], !s.objects[key][0].isMarker
}

// write adds a version as S3 does.
func (s state) write(key string, v version) {
	older := slices.Clone(s.objects[key])
	v.isNull = s.settings[versioningSetting] != string(types.BucketVersioningStatusEnabled) || strings.HasSuffix(key, "/")
	if v.isNull {
		older = slices.DeleteFunc(older, func(v version) bool { return v.isNull })
	}
	s.objects[key] = append([]version{v}, older...)
}

func (s state) delete(key string) {
	if s.settings[versioningSetting] == "" || strings.HasSuffix(key, "/") {
		delete(s.objects, key)
	} else if len(s.objects[key]) > 0 {
		s.write(key, version{isMarker: true})
	}
}

func digest(text string) string {
	if len(text) <= 12 {
		return text
	}
	return fmt.Sprintf("%.6x", md5.Sum([]byte(text)))
}

func etagOf(content string) string { return fmt.Sprintf(`"%x"`, md5.Sum([]byte(content))) }

// observe reads the state from the server.
func (w *worker) observe() (state, error) {
	s := newState()
	for _, read := range []func(state) error{w.readSettings, w.readObjects, w.readUploads} {
		if err := read(s); err != nil {
			return s, err
		}
	}
	return s, nil
}

func (w *worker) readSettings(s state) error {
	ctx := w.T.Context()
	versioning, err := w.GetBucketVersioning(ctx, &s3.GetBucketVersioningInput{Bucket: w.Bucket})
	if err != nil {
		return err
	}
	s.settings[versioningSetting] = string(versioning.Status)
	if tags, err := w.GetBucketTagging(ctx, &s3.GetBucketTaggingInput{Bucket: w.Bucket}); err == nil {
		s.settings[tagsSetting] = *tags.TagSet[0].Value
	} else if servertest.Code(err) != "NoSuchTagSet" {
		return err
	}
	switch _, err := w.GetObjectLockConfiguration(ctx, &s3.GetObjectLockConfigurationInput{Bucket: w.scratch().Bucket}); servertest.Code(err) {
	case "":
		s.settings[scratchSetting] = "locked"
	case "ObjectLockConfigurationNotFoundError":
		s.settings[scratchSetting] = "plain"
	case "NoSuchBucket":
	default:
		return err
	}
	return nil
}

// listedVersion is an entry of a listing. Its ID is nil in a drop box, which cannot be listed.
type listedVersion struct {
	id                 *string
	isLatest, isMarker bool
}

// listVersions returns the versions of each key, the newest first.
func (w *worker) listVersions() (map[string][]listedVersion, error) {
	list, err := w.ListObjectVersions(w.T.Context(), &s3.ListObjectVersionsInput{Bucket: w.Bucket})
	if err != nil {
		return nil, err
	}
	all := map[string][]listedVersion{}
	for _, v := range list.Versions {
		all[*v.Key] = append(all[*v.Key], listedVersion{v.VersionId, *v.IsLatest, false})
	}
	for _, v := range list.DeleteMarkers {
		all[*v.Key] = append(all[*v.Key], listedVersion{v.VersionId, *v.IsLatest, true})
	}
	for key := range all {
		slices.SortFunc(all[key], compareVersions)
	}
	return all, nil
}

// compareVersions puts the current version first, and a noncurrent null version last. S3 lists versions and delete markers
// separately, so the place of that version among both is unknown.
func compareVersions(a, b listedVersion) int {
	rank := func(v listedVersion) string {
		switch {
		case v.isLatest:
			return "~"
		case *v.id == "null":
			return ""
		}
		return *v.id
	}
	return strings.Compare(rank(b), rank(a))
}

func (w *worker) readObjects(s state) error {
	listed, err := w.listVersions()
	if err != nil {
		return err
	}
	if _, _, err := w.Read(dropKey, nil); w.isShared && servertest.Code(err) != "NoSuchKey" {
		listed[dropKey] = []listedVersion{{isLatest: true}}
	}
	for key, versions := range listed {
		for _, entry := range versions {
			v := version{isMarker: entry.isMarker, isNull: entry.id == nil || *entry.id == "null"}
			if err := w.readVersion(key, entry.id, &v); err != nil {
				return fmt.Errorf("%s, version %s: %w", key, aws.ToString(entry.id), err)
			}
			s.objects[key] = append(s.objects[key], v)
		}
	}
	return nil
}

func (w *worker) readVersion(key string, id *string, v *version) error {
	if v.isMarker {
		return nil
	}
	object, content, err := w.Read(key, id)
	if err != nil {
		return err
	}
	if !strings.HasSuffix(*object.ETag, `-1"`) && !strings.HasSuffix(*object.ETag, `-2"`) && *object.ETag != etagOf(content) {
		return fmt.Errorf("the ETag %s is not that of the content", *object.ETag)
	}
	if err := w.checkHistory(object, content); err != nil {
		return err
	}
	tags, err := w.Tags(key, id)
	v.content = digest(content)
	v.note = digest(object.Metadata["note"])
	v.tags = digest(tags)
	return err
}

func (w *worker) readUploads(s state) error {
	list, err := w.ListMultipartUploads(w.T.Context(), &s3.ListMultipartUploadsInput{Bucket: w.Bucket})
	if err != nil {
		return err
	}
	for _, u := range list.Uploads {
		stored, err := w.ListParts(w.T.Context(), &s3.ListPartsInput{Bucket: w.Bucket, Key: u.Key, UploadId: u.UploadId})
		if err != nil {
			return err
		}
		if s.uploads[*u.Key] != nil {
			return fmt.Errorf("%s has two uploads", *u.Key)
		}
		w.uploadIDs[*u.Key] = *u.UploadId
		s.uploads[*u.Key] = parts{}
		for _, p := range stored.Parts {
			s.uploads[*u.Key][*p.PartNumber] = *p.ETag
		}
	}
	return nil
}
