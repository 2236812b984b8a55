//go:build linux

package crashtest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// dropKey is in a folder that the client of a shared directory can write, but not read.
const dropKey = "drop/box"

var keys = []string{"a", "b", "dir/c", "dir/d", "new/deep/folder/e", dropKey}

// maxVersions of a key keeps the state small.
const maxVersions = 3

// worker changes one bucket, one operation at a time.
type worker struct {
	*servertest.Client
	random               *rand.Rand
	isShared, hasHistory bool
	hasLock              bool // a default retention in governance mode

	acknowledged state
	pending      *change              // was sent, but not acknowledged
	contents     map[string]string    // of parts, by ETag
	uploadIDs    map[string]string    // by key
	dates        map[string]time.Time // by version ID
}

// change is one request, and its effect.
type change struct {
	send  func() error
	apply func(state)
	// isRetried marks a request that must succeed when it is repeated after a crash.
	isRetried bool
}

// operation prepares what its change needs, and returns the change.
type operation struct {
	name string
	plan func(*worker) change
}

var operations = []operation{
	{"upload", func(w *worker) change { return w.put(w.key(), false) }},
	{"upload with large metadata", func(w *worker) change { return w.put(w.key(), true) }},
	{"overwrite", func(w *worker) change { return w.put(w.existingKey(w.key()), false) }},
	{"overwrite of large metadata", func(w *worker) change { return w.put(w.largeKey(), false) }},
	{"upload to a drop box", func(w *worker) change { return w.put(dropKey, false) }},
	collisions[0],
	collisions[1],
	{"copy", (*worker).copyObject},
	{"copy onto itself", (*worker).replaceMetadata},
	{"tagging", func(w *worker) change { return w.tag(w.existingKey(w.key()), fmt.Sprint(w.random.IntN(1000))) }},
	{"removal of tags", func(w *worker) change { return w.tag(w.largeKey(), "") }},
	{"deletion", func(w *worker) change { return w.remove(w.existingKey(w.key())) }},
	{"deletion of large metadata", func(w *worker) change { return w.remove(w.largeKey()) }},
	{"deletion of several objects", (*worker).removeSeveral},
	{"deletion of the current version", func(w *worker) change { return w.removeVersion(0) }},
	{"deletion of an old version", func(w *worker) change { return w.removeVersion(1) }},
	{"new folder", func(w *worker) change { return w.put(w.newFolder(), false) }},
	{"overwrite of a folder", func(w *worker) change { return w.put(w.existingKey(w.folderKey()), false) }},
	{"deletion of a folder", func(w *worker) change { return w.remove(w.existingKey(w.folderKey())) }},
	{"start of an upload", func(w *worker) change { return w.begin(w.key()) }},
	{"part", func(w *worker) change { return w.sendPart(w.openUpload(), 2, 1+w.random.IntN(20_000)) }},
	{"completion", func(w *worker) change { return w.complete(false) }},
	{"completion of two parts", func(w *worker) change { return w.complete(true) }},
	{"abort", func(w *worker) change { return w.abort(w.openUpload()) }},
	{"bucket tags", func(w *worker) change { return w.tagBucket(true) }},
	{"removal of bucket tags", func(w *worker) change { return w.tagBucket(false) }},
	{"versioning", (*worker).switchVersioning},
	{"new bucket", func(w *worker) change { return w.setScratch(true) }},
	{"deletion of a bucket", func(w *worker) change { return w.setScratch(false) }},
}

// interruption is the panic with which a failed request ends an operation.
type interruption struct{ error }

func (w *worker) do(c change) {
	w.pending = &c
	if err := c.send(); err != nil {
		panic(interruption{err})
	}
	w.pending = nil
	c.apply(w.acknowledged)
}

// run returns the error of the request that has failed.
func (w *worker) run(op operation, beforeChange func()) (err error) {
	defer func() {
		if failure := recover(); failure != nil {
			interrupted, ok := failure.(interruption)
			if !ok {
				panic(failure)
			}
			err = fmt.Errorf("%s: %w", op.name, interrupted.error)
		}
	}()
	for _, key := range keys {
		for len(w.acknowledged.objects[key]) > maxVersions {
			w.do(w.removeVersionOf(key, w.random.IntN(maxVersions)))
		}
	}
	c := op.plan(w)
	beforeChange()
	w.do(c)
	return nil
}

func (w *worker) key() string { return keys[w.random.IntN(len(keys))] }

func (w *worker) existingKey(key string) string {
	if _, exists := w.acknowledged.current(key); !exists {
		w.do(w.put(key, false))
	}
	return key
}

func (w *worker) largeKey() string {
	key := w.key()
	w.do(w.put(key, true))
	return key
}

func (w *worker) text(size int) string { return servertest.Random(w.random.Uint64(), size) }

// put uploads an object. Large metadata does not fit into extended attributes.
func (w *worker) put(key string, isLarge bool) change {
	content, note := w.text(1+w.random.IntN(20_000)), fmt.Sprint(w.random.Uint32())
	tags := "k=" + note
	if strings.HasSuffix(key, "/") {
		content = ""
	}
	if isLarge {
		for i := range 8 {
			tags += fmt.Sprintf("&k%d=%s", i, strings.Repeat("v", 250))
		}
		note += strings.Repeat("n", 1900)
	}
	return change{
		send: func() error {
			_, err := w.PutObject(w.T.Context(), &s3.PutObjectInput{Bucket: w.Bucket, Key: &key, Body: strings.NewReader(content), Metadata: map[string]string{"note": note}, Tagging: &tags})
			return err
		},
		apply: func(s state) { s.write(key, version{content: digest(content), note: digest(note), tags: digest(tags)}) },
	}
}

func (w *worker) copyObject() change {
	source, key := w.existingKey(w.key()), w.key()
	for key == source {
		key = w.key()
	}
	v, _ := w.acknowledged.current(source)
	return change{send: func() error { return w.Copy(key, source) }, apply: func(s state) { s.write(key, v) }}
}

func (w *worker) replaceMetadata() change {
	key := w.existingKey(w.key())
	v, _ := w.acknowledged.current(key)
	v.note = fmt.Sprint(w.random.Uint32())
	return change{
		send: func() error {
			_, err := w.CopyObject(w.T.Context(), &s3.CopyObjectInput{Bucket: w.Bucket, Key: &key, CopySource: new(*w.Bucket + "/" + key),
				MetadataDirective: types.MetadataDirectiveReplace, Metadata: map[string]string{"note": v.note}})
			return err
		},
		apply: func(s state) { s.write(key, v) },
	}
}

func newTagging(value string) *types.Tagging {
	return &types.Tagging{TagSet: []types.Tag{{Key: new("k"), Value: &value}}}
}

// tag removes the tags if value is empty.
func (w *worker) tag(key, value string) change {
	versions := slices.Clone(w.acknowledged.objects[key])
	versions[0].tags = strings.TrimSuffix("k="+value, "k=")
	return change{
		send: func() (err error) {
			if value == "" {
				_, err = w.DeleteObjectTagging(w.T.Context(), &s3.DeleteObjectTaggingInput{Bucket: w.Bucket, Key: &key})
			} else {
				_, err = w.PutObjectTagging(w.T.Context(), &s3.PutObjectTaggingInput{Bucket: w.Bucket, Key: &key, Tagging: newTagging(value)})
			}
			return err
		},
		apply: func(s state) { s.objects[key] = versions },
	}
}

func (w *worker) remove(key string) change {
	return change{send: func() error { return w.Delete(key) }, apply: func(s state) { s.delete(key) }}
}

func (w *worker) removeSeveral() change {
	first, second := w.existingKey("a"), w.existingKey("dir/c")
	return change{
		send: func() error {
			out, err := w.DeleteObjects(w.T.Context(), &s3.DeleteObjectsInput{Bucket: w.Bucket, Delete: &types.Delete{Objects: []types.ObjectIdentifier{{Key: &first}, {Key: &second}}}})
			if err == nil && len(out.Errors) > 0 {
				return fmt.Errorf("%s: %s", *out.Errors[0].Key, *out.Errors[0].Code)
			}
			return err
		},
		apply: func(s state) {
			s.delete(first)
			s.delete(second)
		},
	}
}

// removeVersion deletes the only version in a bucket that has no others.
func (w *worker) removeVersion(index int) change {
	key := w.existingKey(keys[w.random.IntN(len(keys)-1)])
	if index > 0 || w.random.IntN(2) == 0 {
		w.do(w.put(key, false))
	}
	return w.removeVersionOf(key, min(index, len(w.acknowledged.objects[key])-1))
}

func (w *worker) removeVersionOf(key string, index int) change {
	versions := w.acknowledged.objects[key]
	listed, err := w.listVersions()
	if err != nil {
		panic(interruption{err})
	}
	ids := slices.DeleteFunc(listed[key], func(v listedVersion) bool { return *v.id == "null" })
	if null := slices.IndexFunc(versions, func(v version) bool { return v.isNull }); null >= 0 && null <= len(ids) {
		ids = slices.Insert(ids, null, listedVersion{id: new("null")})
	}
	if len(ids) != len(versions) {
		panic(interruption{fmt.Errorf("%s has %d versions, want %d", key, len(ids), len(versions))})
	}
	return change{
		send: func() error {
			_, err := w.DeleteObject(w.T.Context(), &s3.DeleteObjectInput{Bucket: w.Bucket, Key: &key, VersionId: ids[index].id, BypassGovernanceRetention: &w.hasLock})
			return err
		},
		apply: func(s state) { s.objects[key] = slices.Concat(versions[:index], versions[index+1:]) },
	}
}

func (w *worker) folderKey() string { return []string{"dir/", "empty/deep/"}[w.random.IntN(2)] }

// newFolder returns the key of a folder object that does not exist.
func (w *worker) newFolder() string {
	key := w.folderKey()
	w.do(w.remove(key))
	return key
}

func (w *worker) upload(key string) *servertest.Upload {
	u := w.Resume(key, w.uploadIDs[key])
	maps.Copy(u.ETags, w.acknowledged.uploads[key])
	return u
}

func (w *worker) begin(key string) change {
	if w.acknowledged.uploads[key] != nil {
		w.do(w.abort(key))
	}
	return change{
		send: func() error {
			out, err := w.CreateMultipartUpload(w.T.Context(), &s3.CreateMultipartUploadInput{Bucket: w.Bucket, Key: &key})
			if err == nil {
				w.uploadIDs[key] = *out.UploadId
			}
			return err
		},
		apply: func(s state) { s.uploads[key] = parts{} },
	}
}

// openUpload returns the key of an upload, which may have survived several crashes.
func (w *worker) openUpload() string {
	key := w.key()
	if w.acknowledged.uploads[key] == nil {
		w.do(w.begin(key))
	}
	return key
}

func (w *worker) sendPart(key string, number int32, size int) change {
	content, all := w.text(size), maps.Clone(w.acknowledged.uploads[key])
	all[number] = etagOf(content)
	w.contents[all[number]] = content
	return change{send: func() error { return w.upload(key).Send(number, content) }, apply: func(s state) { s.uploads[key] = all }}
}

// complete completes an upload with its part 2, or with parts 1 and 2.
func (w *worker) complete(isLarge bool) change {
	key := w.openUpload()
	if isLarge {
		w.do(w.sendPart(key, 1, servertest.PartSize))
	}
	if w.acknowledged.uploads[key][2] == "" {
		w.do(w.sendPart(key, 2, 1+w.random.IntN(20_000)))
	}
	return w.completion(key)
}

func (w *worker) completion(key string) change {
	all, id := w.acknowledged.uploads[key], w.uploadIDs[key]
	numbers := slices.Sorted(maps.Keys(all))
	content := digest(w.contents[all[1]] + w.contents[all[2]])
	return change{
		isRetried: true,
		send: func() error {
			u := w.Resume(key, id)
			u.ETags = all
			return u.Complete(numbers...)
		},
		apply: func(s state) {
			delete(s.uploads, key)
			s.write(key, version{content: content})
		},
	}
}

func (w *worker) abort(key string) change {
	return change{send: func() error { return w.upload(key).Abort() }, apply: func(s state) { delete(s.uploads, key) }}
}

func (w *worker) tagBucket(hasTags bool) change {
	value := fmt.Sprint(w.random.Uint32())
	set := change{
		send: func() error {
			_, err := w.PutBucketTagging(w.T.Context(), &s3.PutBucketTaggingInput{Bucket: w.Bucket, Tagging: newTagging(value)})
			return err
		},
		apply: func(s state) { s.settings[tagsSetting] = value },
	}
	if hasTags {
		return set
	}
	w.do(set)
	return change{
		send: func() error {
			_, err := w.DeleteBucketTagging(w.T.Context(), &s3.DeleteBucketTaggingInput{Bucket: w.Bucket})
			return err
		},
		apply: func(s state) { delete(s.settings, tagsSetting) },
	}
}

// switchVersioning sets tags in a bucket that must stay without versions.
func (w *worker) switchVersioning() change {
	if !w.hasHistory {
		return w.tagBucket(true)
	}
	status := types.BucketVersioningStatusEnabled
	if w.acknowledged.settings[versioningSetting] == string(status) {
		status = types.BucketVersioningStatusSuspended
	}
	return change{
		send: func() error {
			_, err := w.PutBucketVersioning(w.T.Context(), &s3.PutBucketVersioningInput{Bucket: w.Bucket, VersioningConfiguration: &types.VersioningConfiguration{Status: status}})
			return err
		},
		apply: func(s state) { s.settings[versioningSetting] = string(status) },
	}
}

// scratch returns a client for the bucket that the worker creates and deletes.
func (w *worker) scratch() *servertest.Client { return w.In(*w.Bucket + "-scratch") }

func (w *worker) setScratch(exists bool) change {
	kind := map[bool]string{true: "plain", false: "locked"}[w.isShared]
	create := change{
		send: func() error {
			_, err := w.CreateBucket(w.T.Context(), &s3.CreateBucketInput{Bucket: w.scratch().Bucket, ObjectLockEnabledForBucket: new(kind == "locked")})
			return err
		},
		apply: func(s state) { s.settings[scratchSetting] = kind },
	}
	remove := change{send: w.scratch().RemoveBucket, apply: func(s state) { delete(s.settings, scratchSetting) }}
	wanted, opposite := create, remove
	if !exists {
		wanted, opposite = remove, create
	}
	if exists == (w.acknowledged.settings[scratchSetting] != "") {
		w.do(opposite)
	}
	return wanted
}
