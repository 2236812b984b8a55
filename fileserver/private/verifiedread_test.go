package private

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/fileprotocol"
)

// flipByte damages one byte of a file, or repairs it.
func flipByte(t *testing.T, path string, offset int) {
	t.Helper()
	info, err := os.Stat(path)
	must(t, err)
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	defer f.Close()
	b := []byte{0}
	_, err = f.ReadAt(b, int64(offset))
	must(t, err)
	_, err = f.WriteAt([]byte{^b[0]}, int64(offset))
	must(t, err)
	must(t, os.Chtimes(path, time.Time{}, info.ModTime()))
}

// wantRange requires the first bytes of a range, and a failure if that is not all of it. No byte at all means status 500.
func (s *server) wantRange(t *testing.T, key, content string, start, end, received int) {
	t.Helper()
	out, err := s.GetObject(s.ctx, &s3.GetObjectInput{Bucket: s.bucket, Key: &key, Range: new(fmt.Sprintf("bytes=%d-%d", start, end-1))})
	if received == 0 {
		s.simple.WantCode(err, "InternalError")
		return
	}
	must(t, err)
	defer out.Body.Close()
	got, err := io.ReadAll(out.Body)
	if string(got) != content[start:start+received] || (err == nil) != (received == end-start) {
		t.Errorf("%s, %d to %d: got %d bytes and %v, want %d bytes", key, start, end, len(got), err, received)
	}
}

func (s *server) copyRange(source string, start, end int) error {
	upload, err := s.CreateMultipartUpload(s.ctx, &s3.CreateMultipartUploadInput{Bucket: s.bucket, Key: new("copy")})
	if err == nil {
		_, err = s.UploadPartCopy(s.ctx, &s3.UploadPartCopyInput{Bucket: s.bucket, Key: new("copy"), UploadId: upload.UploadId, PartNumber: new(int32(1)),
			CopySource: new("bucket/" + source), CopySourceRange: new(fmt.Sprintf("bytes=%d-%d", start, end-1))})
	}
	return err
}

func TestNoByteOfADamagedBlockIsSent(t *testing.T) {
	const firstPart = 5*blockBytes + 100
	content := servertest.Random(1, firstPart+2*blockBytes+7)
	forEachStore(t, func(t *testing.T, dirs layout) {
		log := new(servertest.Log)
		files := openIn(t, dirs, durable.Off, log)
		s := serve(t, files)
		s.simple.ExpectFaults()
		must(t, s.simple.MakeBucket())
		must(t, s.simple.Put("single", content))
		must(t, s.simple.Begin("parts").SendAll(content[:firstPart], content[firstPart:]).Complete(1, 2))
		for key, block := range map[string]int{"single": 6 * blockBytes, "parts": firstPart + blockBytes} {
			s.wantRange(t, key, content, 0, len(content), len(content))
			flipByte(t, "bucket/"+key, block+500)
			s.wantRange(t, key, content, 0, len(content), block)
			s.wantRange(t, key, content, block-50_000, block+10, 50_000)
			s.wantRange(t, key, content, block+600, block+601, 0)
			s.wantRange(t, key, content, 3, block, block-3)
			s.wantRange(t, key, content, block+blockBytes, len(content), len(content)-block-blockBytes)
			s.simple.WantCode(s.simple.Copy("copy", key), "InternalError")
			s.simple.WantCode(s.copyRange(key, block-10, block+10), "InternalError")
			must(t, s.copyRange(key, 0, block))
			if !strings.Contains(log.String(), dirs.objects+"/bucket/"+key) {
				t.Errorf("the log lacks %s: %s", key, log)
			}
		}
		wantDamaged := func(want string) {
			t.Helper()
			if got := fmt.Sprint(files.Findings()[fileprotocol.FilesDamaged]); !strings.HasSuffix(got, want) {
				t.Errorf("the finding is %s, want %s", got, want)
			}
		}
		wantDamaged(": 2]")
		must(t, s.simple.Put("single", "again"))
		wantDamaged(": 1]")
		must(t, os.Chtimes("bucket/parts", time.Time{}, time.Now()))
		wantDamaged("[]")
		if _, got, err := s.simple.Read("parts", nil); err != nil || len(got) != len(content) {
			t.Errorf("an edited file: %d bytes, %v", len(got), err)
		}
	})
}

func TestAnObjectWithoutATableIsVerifiedByItsChecksum(t *testing.T) {
	files := openIn(t, newLayout(t, withXattrs), durable.Off, io.Discard)
	s, content := serve(t, files), servertest.Random(2, 3*blockBytes)
	s.simple.ExpectFaults()
	must(t, s.simple.MakeBucket())
	must(t, s.simple.Put("small", content[:blockBytes]))
	must(t, s.simple.Put("old", content))
	must(t, files.store.remove(inBucket("old"), tableAttribute))
	s.wantRange(t, "small", content, 5, 10, 5)
	s.wantRange(t, "old", content, 0, len(content), len(content))
	s.wantRange(t, "old", content, blockBytes+1, len(content), 2*blockBytes-1)
	flipByte(t, "bucket/small", 1)
	flipByte(t, "bucket/old", len(content)-1)
	s.wantRange(t, "small", content, 5, 10, 0)
	s.wantRange(t, "old", content, 0, len(content), 2*blockBytes)

	must(t, files.store.remove(inBucket("small"), stampAttribute))
	s.wantRange(t, "small", content, 5, 10, 5)
}

func TestALostOrDamagedTableIsNoDamagedObject(t *testing.T) {
	files := openIn(t, newLayout(t, withXattrs), durable.Off, io.Discard)
	s, content := serve(t, files), servertest.Random(3, 6*blockBytes+50)
	must(t, s.simple.MakeBucket())
	object := inBucket("a")
	for name, value := range map[string]string{tableAttribute: strings.Repeat("x", 8*entrySize), tableFileAttribute: "missing", partsAttribute: "{"} {
		must(t, s.simple.Begin("a").SendAll(content[:5*blockBytes+100], content[5*blockBytes+100:]).Complete(1, 2))
		must(t, files.storeAttributes(object, attributes{name: []byte(value)}))
		s.wantRange(t, "a", content, 1, len(content), len(content)-1)
	}

	upload := s.simple.Begin("a").SendAll(content[:5*blockBytes], content[5*blockBytes:])
	must(t, files.store.remove(object.uploads().child(upload.ID).child("2"), tableAttribute))
	must(t, upload.Complete(1, 2))
	s.simple.Want("a", content)
}

func TestALargeTableIsAFile(t *testing.T) { forEachStore(t, checkLargeTable) }

func checkLargeTable(t *testing.T, dirs layout) {
	files := openIn(t, dirs, durable.Off, io.Discard)
	s := serve(t, files)
	must(t, s.simple.MakeBucket())
	s.simple.ExpectFaults()
	const size = maxInlineValue / entrySize * blockBytes
	content := strings.Repeat(servertest.Random(4, size/64+1), 64)[:size]
	must(t, s.simple.Put("a", content))
	tables, err := filepath.Glob(files.store.valueFolder() + "/*")
	if err != nil || len(tables) != 1 {
		t.Fatal(tables, err)
	}
	flipByte(t, "bucket/a", size-1)
	s.wantRange(t, "a", content, size-blockBytes-5, size, 5)
	flipByte(t, "bucket/a", size-1)
	flipByte(t, tables[0], 0)
	s.wantRange(t, "a", content, 0, 5, 5)
}

func TestBlocksCoverEachPartFromItsStart(t *testing.T) {
	random, sizes := rand.New(rand.NewPCG(1, 2)), []int64{0, 1, blockBytes - 1, blockBytes, 3*blockBytes + 1}
	for range 500 {
		ends, end := []int64{}, int64(0)
		for range 1 + random.IntN(6) {
			end += sizes[random.IntN(len(sizes))]
			ends = append(ends, end)
		}
		blocks, index := newBlockLayout(ends), int64(0)
		for offset := int64(0); offset < end; index++ {
			found, from, to := blocks.locate(offset)
			if last, _, _ := blocks.locate(to - 1); found != index || last != index || from != offset || to <= from || to-from > blockBytes {
				t.Fatalf("block %d at %d is %d, from %d to %d", index, offset, found, from, to)
			}
			offset = to
		}
		if blocks.total() != index {
			t.Fatalf("%d blocks of %d", index, blocks.total())
		}
	}
}

func TestACopyOfAnOldMultipartObjectHidesNoDamage(t *testing.T) {
	files := openIn(t, newLayout(t, withXattrs), durable.Off, io.Discard)
	s := serve(t, files)
	s.simple.ExpectFaults()
	must(t, s.simple.MakeBucket())
	must(t, s.simple.Begin("a").SendAll("content").Complete(1))
	for _, name := range []string{tableAttribute, checksumsAttribute} {
		must(t, files.store.remove(inBucket("a"), name))
	}
	must(t, s.simple.Copy("copy", "a"))
	flipByte(t, "bucket/a", 1)
	s.simple.WantCode(s.simple.Copy("copy", "a"), "InternalError")
	s.simple.Want("copy", "content")
}
