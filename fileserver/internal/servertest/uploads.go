package servertest

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/doorward/doorward/internal/wait"
)

// PartSize is the smallest size of a part that is not the last.
const PartSize = 5 << 20

// testRandomUploads sends parts in any order, with equal and unequal sizes, repeats some, and lists only some.
func testRandomUploads(s *site) {
	pool := Random(1, 2*PartSize)
	for seed := range uint64(rounds(14)) {
		random := rand.New(rand.NewPCG(seed, 0))
		sizes := [][]int{{PartSize}, {PartSize}, {PartSize + 1}, {PartSize, PartSize + 1<<20, PartSize + 7}}[random.IntN(4)]
		u, parts, last := s.Begin("a"), map[int32]string{}, 1+random.IntN(3)
		order := random.Perm(last)
		for range random.IntN(3) {
			order = append(order, random.IntN(last))
		}
		for _, i := range order {
			size := sizes[random.IntN(len(sizes))]
			if i == last-1 {
				size = []int{0, 10, 1 << 20, PartSize, PartSize + 1<<20}[random.IntN(5)]
			}
			parts[int32(i+1)] = pool[random.IntN(1000):][:size]
			s.must(u.Send(int32(i+1), parts[int32(i+1)]))
		}
		if last > 1 && random.IntN(4) == 0 {
			delete(parts, 1+random.Int32N(int32(last)))
		}
		var want string
		listed := slices.Sorted(maps.Keys(parts))
		for _, n := range listed {
			want += parts[n]
		}
		s.must(u.Complete(listed...))
		s.Want("a", want)
		s.wantNoParts("a")
		if s.t.Failed() {
			s.t.Fatalf("seed %d: the order was %v, and the list %v", seed, order, listed)
		}
	}
}

func testPartChecksums(s *site) {
	ctx, first, second := s.t.Context(), Random(1, PartSize), "copied range"
	s.must(s.Put("source", "the "+second+" of it"))
	firstSum, secondSum := sha256.Sum256([]byte(first)), sha256.Sum256([]byte(second))
	composite := sha256.Sum256(append(firstSum[:], secondSum[:]...))
	for _, row := range []struct {
		algorithm types.ChecksumAlgorithm
		kind      types.ChecksumType
		want      string
	}{
		{types.ChecksumAlgorithmSha256, types.ChecksumTypeComposite, base64.StdEncoding.EncodeToString(composite[:]) + "-2"},
		{types.ChecksumAlgorithmCrc32, types.ChecksumTypeFullObject, base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE([]byte(first+second))))},
	} {
		started, err := s.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{Bucket: s.Bucket, Key: new("a"), ChecksumAlgorithm: row.algorithm, ChecksumType: row.kind})
		s.must(err)
		sent, err := s.UploadPart(ctx, &s3.UploadPartInput{Bucket: s.Bucket, Key: new("a"), UploadId: started.UploadId, PartNumber: aws.Int32(1),
			Body: strings.NewReader(first), ChecksumAlgorithm: row.algorithm})
		s.must(err)
		copied, err := s.UploadPartCopy(ctx, &s3.UploadPartCopyInput{Bucket: s.Bucket, Key: new("a"), UploadId: started.UploadId, PartNumber: aws.Int32(2),
			CopySource: new("bucket/source"), CopySourceRange: new("bytes=4-15")})
		s.must(err)
		part := copied.CopyPartResult
		done, err := s.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{Bucket: s.Bucket, Key: new("a"), UploadId: started.UploadId,
			MultipartUpload: &types.CompletedMultipartUpload{Parts: []types.CompletedPart{
				{PartNumber: aws.Int32(1), ETag: sent.ETag, ChecksumSHA256: sent.ChecksumSHA256, ChecksumCRC32: sent.ChecksumCRC32},
				{PartNumber: aws.Int32(2), ETag: part.ETag, ChecksumSHA256: part.ChecksumSHA256, ChecksumCRC32: part.ChecksumCRC32},
			}}})
		s.must(err)
		object, content, err := s.Read("a", nil)
		s.must(err)
		returned, stored := aws.ToString(done.ChecksumSHA256)+aws.ToString(done.ChecksumCRC32), aws.ToString(object.ChecksumSHA256)+aws.ToString(object.ChecksumCRC32)
		if returned != row.want || stored != row.want || content != first+second {
			s.t.Errorf("%s: %d bytes; returned %s and stored %s, want %s", row.algorithm, len(content), returned, stored, row.want)
		}
	}
}

func testEndedUploads(s *site) {
	first := s.Begin("a").SendAll("old")
	s.must(first.Complete(1))
	s.must(first.Complete(1)) // as a client whose response was lost
	s.WantCode(first.Abort(), "NoSuchUpload")

	aborted := s.Begin("a").SendAll("old") // even with the ETag of the object
	s.must(aborted.Abort())
	s.WantCode(aborted.Complete(1), "NoSuchUpload")
	s.WantCode(aborted.Send(2, Random(1, PartSize)), "NoSuchUpload")
	aborted.ID = "00000000-0000-0000-0000-000000000000"
	s.WantCode(aborted.Complete(1), "NoSuchUpload")

	other := s.Begin("a").SendAll("new")
	other.Key = "b"
	s.WantCode(other.Complete(1), "NoSuchUpload")
	other.Key, other.ID = "a", first.ID
	s.WantCode(other.Complete(1), "NoSuchUpload")
	s.Want("a", "old")

	s.must(s.Put("a", "replaced"))
	s.WantCode(first.Complete(1), "NoSuchUpload")
	s.Want("a", "replaced")
}

func testListingsOfUploads(s *site) {
	for _, key := range []string{"a", "a", "a", "b", "dir/a", "dir/b", "e"} {
		s.Begin(key)
	}
	list := func(prefix, delimiter string, size int32, visit func(*Upload)) string {
		var names []string
		pages := s3.NewListMultipartUploadsPaginator(s, &s3.ListMultipartUploadsInput{Bucket: s.Bucket, Prefix: &prefix, Delimiter: &delimiter, MaxUploads: &size})
		for pages.HasMorePages() && len(names) < 20 {
			page, err := pages.NextPage(s.t.Context())
			s.must(err)
			for _, u := range page.Uploads {
				names = append(names, *u.Key)
				visit(s.Resume(*u.Key, *u.UploadId))
			}
			for _, p := range page.CommonPrefixes {
				names = append(names, *p.Prefix)
			}
		}
		slices.Sort(names)
		return strings.Join(names, " ")
	}
	const all = "a a a b dir/a dir/b e"
	for size := range int32(4) {
		for _, row := range [][3]string{{"", "", all}, {"", "/", "a a a b dir/ e"}, {"dir/", "/", "dir/a dir/b"}} {
			if got := list(row[0], row[1], size+1, func(*Upload) {}); got != row[2] {
				s.t.Errorf("pages of %d for %q: %s", size+1, row, got)
			}
		}
	}
	if got := list("", "", 2, func(u *Upload) { s.must(u.Abort()) }); got != all {
		s.t.Errorf("a client that aborts each upload lists %s", got)
	}
}

func testRejectedCompletions(s *site) {
	large := Random(1, PartSize)
	s.must(s.Put("a", "old"))
	u := s.Begin("a").SendAll(large, "small", "end")
	s.WantCode(u.Complete(1, 2, 3), "EntityTooSmall")
	s.WantCode(u.Complete(2, 1), "InvalidPartOrder")
	u.ETags[4] = u.ETags[3]
	s.WantCode(u.Complete(1, 4), "InvalidPart")
	replaced := u.ETags[2]
	s.must(u.Send(2, large))
	outdated := u.Completion(1, 2, 3)
	outdated.MultipartUpload.Parts[1].ETag = &replaced
	conditional, wrongSize := u.Completion(1, 2, 3), u.Completion(1, 2, 3)
	conditional.IfNoneMatch = new("*")
	wrongSize.MpuObjectSize = aws.Int64(1)
	for want, in := range map[string]*s3.CompleteMultipartUploadInput{"InvalidPart": outdated, "PreconditionFailed": conditional, "InvalidRequest": wrongSize} {
		_, err := s.CompleteMultipartUpload(s.t.Context(), in)
		s.WantCode(err, want)
	}
	s.onSync.Store(new(func() error { return syscall.EIO }))
	s.WantCode(u.Complete(1, 2), "InternalError") // it must keep the unlisted part
	s.WantCode(u.Complete(1, 2, 3), "InternalError")
	s.onSync.Store(nil)
	s.Want("a", "old")
	s.must(u.Complete(1, 2, 3))
	s.Want("a", large+large+"end")
}

func testStalledParts(s *site) {
	first, stale := Random(1, PartSize), Random(2, PartSize)
	u := s.Begin("dir/a")
	finish := u.Stall(1, stale) // its client gives up, and sends the part again
	s.must(u.SendAll(first, first, "end").Complete(1, 2, 3))
	s.wantEnded(finish())
	s.Want("dir/a", first+first+"end")

	u = s.Begin("other/b")
	finish = u.Stall(1, stale)
	s.must(u.Abort())
	s.wantEnded(finish())
	if n := len(s.Uploads()); n > 0 {
		s.t.Errorf("%d uploads remain", n)
	}
	s.awaitRemovals()
	s.wantListing("/", "dir/")
	s.wantNoParts("dir/a")
}

// testInterruptedBodies cuts the connection in the middle of a body that has no checksum.
func testInterruptedBodies(s *site) {
	first, other := Random(1, PartSize), Random(2, PartSize)
	s.must(s.Put("a", "old"))
	list, err := s.ListBuckets(s.t.Context(), nil)
	s.must(err)
	if middleware.GetRawResponse(list.ResultMetadata).(*smithyhttp.Response).Header.Get("X-Doorward-Verifies-Length") != "true" {
		s.t.Error("the server does not declare that it verifies the length")
	}
	u := s.Begin("a").SendAll(first, "end")
	for _, target := range []string{"/bucket/a", "/bucket/a?partNumber=1&uploadId=" + u.ID} {
		if status := s.PutHalf(target, other); status != http.StatusBadRequest {
			s.t.Errorf("%s: the status is %d", target, status)
		}
	}
	s.Want("a", "old")
	s.must(u.Complete(1, 2))
	s.Want("a", first+"end")
}

// testLateParts finishes the first attempt of a part, which has the same content, while the completion runs.
func testLateParts(s *site) {
	content := Random(1, PartSize)
	u := s.Begin("a")
	finish := u.Stall(1, content)
	u.SendAll(content, "end")
	var late sync.WaitGroup
	defer late.Wait()
	var count atomic.Int32
	s.onSync.Store(new(func() error {
		if count.Add(1) == 1 {
			late.Go(func() { s.wantEnded(finish()) })
			wait.Until(s.t, "the late part is complete", func() bool { return count.Load() > 1 })
			pause(s.t, "a part that does not wait replaces its retry")
		}
		return nil
	}))
	s.must(u.Complete(1, 2))
	s.Want("a", content+"end")
}

func testBucketDeletion(s *site) {
	content := Random(1, 1<<20)
	kept := s.Begin("dir/deep/a").SendAll(content)
	s.Begin("b").SendAll(content)
	s.wantListing("", "")
	for _, key := range []string{"object", "dir/deep/object", "dir/"} {
		s.must(s.Put(key, ""))
		s.WantCode(s.RemoveBucket(), "BucketNotEmpty")
		s.must(s.Delete(key))
	}
	if n := len(s.Uploads()); n != 2 {
		s.t.Errorf("%d uploads remain after the rejected deletions, want 2", n)
	}
	finish := s.StallPut("arriving", Random(2, PartSize))
	s.WantCode(s.RemoveBucket(), "BucketNotEmpty")
	s.must(finish())
	s.must(s.Delete("arriving"))
	s.must(s.RemoveBucket())
	s.must(s.MakeBucket())
	s.WantCode(kept.Complete(1), "NoSuchUpload")
	s.wantNoParts()
}

// headerCounter counts the responses whose header has arrived.
type headerCounter struct {
	s3.HTTPClient
	count atomic.Int32
}

func (c *headerCounter) Do(r *http.Request) (*http.Response, error) {
	response, err := c.HTTPClient.Do(r)
	c.count.Add(1)
	return response, err
}

// whileDiskHangs sends requests one after the other, and lets the disk respond only when each has received a header.
func (s *site) whileDiskHangs(result error, requests ...func(*Client) error) []error {
	release := make(chan struct{})
	var hanging atomic.Int32
	s.onSync.Store(new(func() error {
		hanging.Add(1)
		<-release
		return result
	}))
	defer s.onSync.Store(nil)
	headers := &headerCounter{HTTPClient: s.Options().HTTPClient}
	client := s.With(func(o *s3.Options) { o.HTTPClient = headers })
	results := make([]error, len(requests))
	var clients sync.WaitGroup
	var finished atomic.Int32
	defer clients.Wait()
	defer close(release)
	for i, request := range requests {
		clients.Go(func() {
			results[i] = request(client)
			finished.Add(1)
		})
		wait.Until(s.t, "the client receives a header", func() bool { return hanging.Load() > 0 && int(headers.count.Load()) > i })
	}
	pause(s.t, "a request that does not wait reaches the disk")
	if finished.Load() > 0 || hanging.Load() > 1 {
		s.t.Errorf("while the disk hangs, %d requests have ended and %d are writing", finished.Load(), hanging.Load())
	}
	return results
}

func testSlowRequests(s *site) {
	first := Random(1, PartSize)
	u := s.Begin("a").SendAll(first, "end")
	complete := func(c *Client) error {
		out, err := c.CompleteMultipartUpload(s.t.Context(), u.Completion(1, 2))
		if err == nil && !strings.HasSuffix(aws.ToString(out.ETag), `-2"`) {
			return fmt.Errorf("the result has the ETag %v", aws.ToString(out.ETag))
		}
		return err
	}
	s.WantCode(s.whileDiskHangs(syscall.EIO, complete)[0], "InternalError")
	s.Want("a", "NoSuchKey")
	for _, err := range s.whileDiskHangs(nil, complete, complete, complete) {
		s.must(err)
	}
	s.Want("a", first+"end")

	copyObject := func(c *Client) error { return c.Copy("b", "a") }
	s.WantCode(s.whileDiskHangs(syscall.EIO, copyObject)[0], "InternalError")
	s.must(s.whileDiskHangs(nil, copyObject)[0])
	s.Want("b", first+"end")
}

func testExpiry(s *site) {
	content, ctx := Random(1, PartSize), s.t.Context()
	s.must(s.Put("dir/kept", "object"))
	idle, empty := s.Begin("dir/deep/idle").SendAll(content), s.Begin("empty")
	active, sending := s.Begin("active").SendAll(content), s.Begin("sending")
	s.files.ExpireUploads(ctx, time.Time{})
	s.files.ExpireUploads(ctx, time.Now().Add(-time.Hour))
	if n := len(s.Uploads()); n != 4 {
		s.t.Fatalf("%d uploads remain before their time, want 4", n)
	}

	cutoff := time.Now()
	pause(s.t, "the coarse clock of the file system passes the cutoff")
	s.must(active.Send(2, "end"))
	s.files.ExpireUploads(ctx, cutoff)
	s.must(active.Complete(1, 2))
	for _, u := range []*Upload{idle, empty, sending} {
		s.WantCode(u.Send(1, "late"), "NoSuchUpload")
		if want := fmt.Sprintf(`has expired" upload=%s object=bucket/%s `, u.ID, u.Key); !strings.Contains(s.log.String(), want) {
			s.t.Errorf("the log lacks %s: %s", want, s.log)
		}
	}

	sending = s.Begin("sending")
	finish := sending.Stall(1, content)
	s.files.ExpireUploads(ctx, time.Now().Add(time.Hour))
	s.must(finish())
	s.files.ExpireUploads(ctx, time.Now().Add(time.Hour))
	s.Want("dir/kept", "object")
	s.must(s.Delete("dir/kept"))
	s.wantListing("/", "active")
	s.wantNoParts("active")
}

// pause gives something that a test cannot observe time to happen.
func pause(t testing.TB, description string) {
	start := time.Now()
	wait.Until(t, description, func() bool { return time.Since(start) > 50*time.Millisecond })
}

func testPeriodicExpiry(s *site) {
	u := s.Begin("a")
	wait.Until(s.t, "the upload expires", func() bool { return strings.Contains(s.log.String(), u.ID) })
	s.WantCode(u.Abort(), "NoSuchUpload")
}
