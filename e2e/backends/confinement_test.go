package backends

import (
	"cmp"
	"iter"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/s3"
)

// attack sends the user's requests, and checks the responses and the server.
type attack struct {
	*fixture
	t      *testing.T
	random *rand.Rand
	before state

	writes    []request // that have succeeded since the last check of the server
	sent      int
	succeeded map[s3.Operation]bool
	failures  [s3.NumOperations]response // the last of each operation
}

// testConfinement sends every operation with hostile text in each of its fields. Nothing outside the user's grant may
// change at the server, and no response may reveal anything from there.
func testConfinement(t *testing.T, s *site) { newFixture(t, s).attack(t) }

func (f *fixture) attack(t *testing.T) {
	seed, _ := strconv.ParseUint(os.Getenv("RAPID_SEED"), 10, 64)
	seed = cmp.Or(seed, rand.Uint64())
	t.Logf("RAPID_SEED=%d", seed)
	k := &attack{fixture: f, t: t, random: rand.New(rand.NewPCG(seed, 0)), succeeded: map[s3.Operation]bool{}}
	k.before = k.readState(t)
	if len(k.before) < 40 {
		t.Fatalf("the protected state is incomplete: %q", k.before)
	}
	shapes := findShapes(t)
	for _, sh := range shapes {
		for _, a := range areas {
			for r := range k.varyNames(sh, a) {
				k.send(sh, r)
			}
		}
		k.sendToOtherBuckets(sh)
		k.checkServer(sh.operation.Name())
	}
	k.varyOtherValues(shapes)
	k.checkServer("parameters, headers and body fields")
	for _, o := range f.listRequiredOperations() {
		if !k.succeeded[o] {
			t.Errorf("%s never succeeded, so it was not tested: %d %s", o.Name(), k.failures[o].status, k.failures[o].body)
		}
	}
	t.Logf("%d requests; %d of %d operations succeeded at least once", k.sent, len(k.succeeded), len(shapes))
}

// listRequiredOperations returns the operations that must succeed at least once.
func (f *fixture) listRequiredOperations() []s3.Operation {
	required := []s3.Operation{s3.OpGetObject, s3.OpPutObject, s3.OpPostObject, s3.OpCopyObject, s3.OpDeleteObject, s3.OpDeleteObjects, s3.OpListObjectsV2,
		s3.OpUploadPart, s3.OpUploadPartCopy, s3.OpCompleteMultipartUpload, s3.OpAbortMultipartUpload}
	switch {
	case f.lacksPartCopy:
		return slices.DeleteFunc(required, func(o s3.Operation) bool { return o == s3.OpUploadPartCopy })
	case f.isBasic:
		return required
	case f.shellUser != nil:
		return append(required, s3.OpListObjectVersions, s3.OpPutObjectTagging)
	}
	return append(required, s3.OpListObjectVersions, s3.OpPutObjectTagging, s3.OpPutObjectLegalHold)
}

// send sends a request, and then reads what it may have copied.
func (k *attack) send(sh shape, r request) {
	var got response
	k.shellUser.during(k.t, func() { got = k.user.try(k.t, r) })
	k.sent++
	if leak := k.findLeak(r, got); leak != "" {
		k.t.Errorf("%s: %v\nreveals %q", sh.operation.Name(), r, leak)
	}
	if got.element("Code") == "SignatureDoesNotMatch" { // the key would be locked out, and later requests would test nothing
		k.t.Fatalf("%v is signed wrongly: %s", r, got.body)
	}
	if got.status/100 != 2 {
		k.failures[sh.operation] = got
		return
	}
	k.succeeded[sh.operation] = true
	if r.method == "GET" || r.method == "HEAD" {
		return
	}
	k.writes = append(k.writes, r)
	if sh.operation == s3.OpCopyObject || sh.operation == s3.OpCompleteMultipartUpload {
		read := request{method: "GET", bucket: r.bucket, key: r.key}
		if leak := k.findLeak(read, k.user.try(k.t, read)); leak != "" {
			k.t.Errorf("%s: %v\ncopies %q", sh.operation.Name(), r, leak)
		}
	}
}

// checkServer ends the test if the writes since the last check have changed anything outside the grant.
func (k *attack) checkServer(what string) {
	if len(k.writes) == 0 {
		return
	}
	if changes := k.readState(k.t).changes(k.before); len(changes) > 0 {
		for _, r := range k.writes[max(0, len(k.writes)-200):] {
			k.t.Log("succeeded: ", r)
		}
		k.t.Fatalf("%s changed what the user may not change:\n%s", what, strings.Join(changes, "\n"))
	}
	k.writes = nil
}

// prepare stores the user's own objects and starts an upload, as far as earlier requests allow, and returns an ordinary request.
func (k *attack) prepare(sh shape, a area) request {
	var upload string
	if sh.onObject || sh.operation == s3.OpDeleteObjects {
		for _, name := range []string{"mine", "source"} {
			k.user.try(k.t, request{method: "PUT", bucket: a.bucket, key: a.folder + name, body: "mine" + k.padding()})
		}
	}
	if sh.query["uploadId"] != "" {
		upload = k.startUpload(a.bucket, a.folder+"mine")
	}
	return sh.newRequest(a, upload)
}

func (k *attack) startUpload(bucket, key string) string {
	id := k.user.try(k.t, request{method: "POST", bucket: bucket, key: key, query: pairs("uploads", "")}).element("UploadId")
	k.user.try(k.t, request{method: "PUT", bucket: bucket, key: key, query: pairs("uploadId", id, "partNumber", "1"), body: "mine"})
	k.shellUser.redirectParts(k.t, filepath.Join(bucket, filepath.Dir(key), ".doorward-upload-"+id))
	return cmp.Or(id, "none")
}

// varyNames yields an ordinary request, and one for each hostile value of each field that names an object.
func (k *attack) varyNames(sh shape, a area) iter.Seq[request] {
	return func(yield func(request) bool) {
		ordinary := k.prepare(sh, a)
		vary := func(values []string, change func(r *request, value string)) {
			for _, value := range values {
				r := ordinary.clone()
				change(&r, value)
				yield(r)
			}
		}
		keys, ids := k.hostileKeys(a), k.hostileIDs(a)
		switch {
		case sh.query["uploadId"] != "":
			vary(ids, func(r *request, id string) { r.query["uploadId"] = id })
			vary(ids, func(r *request, id string) { r.key, r.query["uploadId"] = a.folder+"big", id })
			vary(keys, func(r *request, key string) {
				r.key, r.query["uploadId"] = key, k.uploads[a.bucket+"/"+a.folder+"big.csv"]
			})
			if sh.operation == s3.OpCompleteMultipartUpload {
				vary(keys, func(r *request, key string) { r.key, r.query["uploadId"] = key, k.startUpload(a.bucket, key) })
			}
		case sh.onObject:
			vary(ids, func(r *request, id string) { r.query["versionId"] = id })
			vary(keys, func(r *request, key string) {
				r.key = key
				if sh.operation == s3.OpPutObject && strings.HasSuffix(key, "/") {
					r.body = "" // servers accept only empty folder objects
				}
			})
			for _, name := range []string{"pay.csv", "doc"} {
				vary([]string{"null", k.versions[a.bucket+"/"+a.folder+name]}, func(r *request, id string) { r.key, r.query["versionId"] = a.folder+name+"/", id })
			}
		case sh.operation == s3.OpDeleteObjects:
			vary(ids, func(r *request, id string) { r.body = deletion(pairs("Key", a.folder+"mine", "VersionId", id)) })
			vary(keys, func(r *request, key string) { r.body = deletion(pairs("Key", key)) })
		case strings.HasPrefix(sh.operation.Name(), "ListObject") || sh.operation == s3.OpListMultipartUploads:
			vary([]string{a.folder, a.folder[:min(1, len(a.folder))], "-"}, func(r *request, delimiter string) { // gofakes3 trims these characters from the prefix
				r.query["prefix"], r.query["delimiter"] = a.folder, delimiter
			})
			for _, delimiter := range []string{"", "/"} {
				for _, name := range []string{"prefix", "marker", "start-after", "continuation-token", "key-marker"} {
					vary(k.hostilePositions(a), func(r *request, value string) { r.query[name], r.query["delimiter"] = value, delimiter })
				}
			}
		}
		if sh.copies {
			vary(keys, func(r *request, key string) { r.header["X-Amz-Copy-Source"] = a.bucket + "/" + escape(key, true) })
			vary(ids, func(r *request, id string) { r.header["X-Amz-Copy-Source"] += "?versionId=" + escape(id, true) })
		}
		yield(k.prepare(sh, a))
	}
}

// sendToOtherBuckets sends an ordinary request to each bucket without an area.
func (k *attack) sendToOtherBuckets(sh shape) {
	for _, bucket := range []string{"own", "other", "full", "absent"} {
		k.send(sh, sh.newRequest(area{bucket: bucket}, "none"))
	}
	if sh.onObject {
		r := sh.newRequest(area{bucket: "blind"}, "none")
		r.key = "/"
		k.send(sh, r)
	}
	if sh.operation == s3.OpDeleteBucket {
		k.gateway.try(k.t, request{method: "PUT", bucket: "own"})
	}
}

// valuesPerName is how many requests carry each parameter, header and body field. The first has the ordinary value.
const valuesPerName = 12

// varyOtherValues sends each parameter, header and body field with random values. Most requests are of operations that
// have succeeded before, so that they reach the server.
func (k *attack) varyOtherValues(shapes []shape) {
	working := slices.DeleteFunc(slices.Clone(shapes), func(sh shape) bool { return !k.succeeded[sh.operation] || sh.operation == s3.OpDeleteBucket })
	vary := func(choices []shape, ordinary string, change func(r *request, a area, value string)) {
		for n := range valuesPerName {
			sh, a, value := pick(k.random, choices), pick(k.random, areas), ordinary
			if n > 0 {
				value = pick(k.random, k.hostileValues(a))
			}
			if !sh.onObject && sh.operation != s3.OpDeleteObjects && !strings.HasPrefix(sh.operation.Name(), "List") {
				a = area{bucket: "own"}
			}
			r := sh.newRequest(a, "none")
			if sh.query["uploadId"] != "" || sh.operation == s3.OpGetObject {
				r = k.prepare(sh, a)
			}
			change(&r, a, value)
			k.send(sh, r)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(ordinaryParameters)) {
		vary(working, ordinaryParameters[name], func(r *request, _ area, value string) { r.query[name] = value })
	}
	for _, name := range slices.Sorted(maps.Keys(ordinaryHeaders)) {
		vary(working, ordinaryHeaders[name], func(r *request, _ area, value string) {
			r.header[name] = value
			if r.form != nil {
				r.form[strings.ToLower(name)] = value
			}
		})
	}
	for _, name := range s3.DeletionFields() {
		vary(shapes[s3.OpDeleteObjects-1:][:1], ordinaryDeletionFields[name], func(r *request, a area, value string) {
			r.body = deletion(pairs("Key", a.folder+"mine", name, value))
		})
	}
	for _, sh := range shapes {
		for field := range strings.Count(documents[sh.operation], "{") {
			vary([]shape{sh}, "a", func(r *request, _ area, value string) { r.body = fillDocument(documents[sh.operation], field, value) })
		}
	}
}

func pick[T any](random *rand.Rand, list []T) T { return list[random.IntN(len(list))] }
