package multipart

import (
	"cmp"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/fileserver/internal/checksum"
)

// Upload is an unfinished upload.
type Upload struct {
	Key, ID   string
	Initiated time.Time
	Kind      checksum.Sum // the algorithm and type with which it was created
}

// UploadQuery selects a page of a bucket's uploads.
type UploadQuery struct {
	Prefix, Delimiter, KeyMarker, IDMarker string
	Limit                                  int
}

// UploadPage is the response to an [UploadQuery].
type UploadPage struct {
	Uploads         []Upload
	Prefixes        []string
	NextKey, NextID string // NextKey is empty on the last page
}

// Select returns a page of all uploads. Pages follow the order of IDs within a key, so a marker stays valid when its upload ends.
func (q UploadQuery) Select(all []Upload) (page UploadPage) {
	slices.SortFunc(all, func(a, b Upload) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.ID, b.ID)) })
	lastKey, lastID := q.KeyMarker, q.IDMarker
	for _, u := range all {
		rest, hasPrefix := strings.CutPrefix(u.Key, q.Prefix)
		key, id := u.Key, u.ID
		if folder, _, found := strings.Cut(rest, q.Delimiter); found && q.Delimiter != "" {
			key, id = q.Prefix+folder+q.Delimiter, ""
		}
		if q.Limit == 0 || !hasPrefix || key < lastKey || key == lastKey && (lastID == "" || id <= lastID) {
			continue
		}
		if len(page.Uploads)+len(page.Prefixes) == q.Limit {
			page.NextKey, page.NextID = lastKey, lastID
			break
		}
		if id == "" {
			page.Prefixes = append(page.Prefixes, key)
		} else {
			page.Uploads = append(page.Uploads, u)
		}
		lastKey, lastID = key, id
	}
	slices.SortStableFunc(page.Uploads, func(a, b Upload) int { return cmp.Or(cmp.Compare(a.Key, b.Key), a.Initiated.Compare(b.Initiated)) })
	return page
}

// ReadNumbers returns the sorted numbers above after that name a file in the folder of an upload.
func ReadNumbers(files fs.FS, dir string, after int) (numbers []int, _ error) {
	entries, err := fs.ReadDir(files, dir)
	for _, e := range entries {
		if n, err := strconv.Atoi(e.Name()); err == nil && n > after {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers, err
}

// Parts gives access to the stored parts of an upload. If the upload has ended meanwhile, the errors are [fs.ErrNotExist].
type Parts struct {
	Kind  checksum.Sum // the algorithm and type with which the upload was created
	Files fs.FS
	Dir   string // for [ReadNumbers]
	// Load describes a part, and returns the time of its upload.
	Load func(number int32) (Content, time.Time, error)
}
