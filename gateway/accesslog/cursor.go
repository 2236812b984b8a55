package accesslog

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/iam"
)

// A batch's ID is the name of the process that has written it, batchSeparator, and its number in that process. The name is the start of
// the process's instance. The IDs of older releases are random, and have no lowercase letter.
const (
	writerLength   = 8
	batchSeparator = "n"
)

func writerOf(instance string) string { return instance[:min(len(instance), writerLength)] }

func formatBatchID(writer string, number int64) string {
	return writer + batchSeparator + strconv.FormatInt(number, 10)
}

func parseBatchID(id string) (writer string, number int64, ok bool) {
	writer, digits, _ := strings.Cut(id, batchSeparator)
	number, err := strconv.ParseInt(digits, 10, 64)
	return writer, number, err == nil
}

// cursor names the lines that a follower has read. The client holds it, so that any gateway can continue.
type cursor struct {
	Scope   string               `json:"scope"` // the account and the types
	Writers map[string]*progress `json:"writers"`
	// Stored is a digest of the statuses at the last complete listing, and Listed is its time. That time only determines gaps.
	Stored string    `json:"stored"`
	Listed time.Time `json:"listed"`
	// Restores has a digest of each record of a restore that the follower knows.
	Restores []string `json:"restores,omitempty"`
}

// progress is the part of one process's batches that a follower has read.
type progress struct {
	Below int64         `json:"b,omitempty"` // all batches with lower numbers
	Lines map[int64]int `json:"l,omitempty"` // the first lines of other batches, or allLines
	Gap   string        `json:"g,omitempty"` // the reason of the last gap that was reported

	// The backlog is the stored batches that the last complete listing has left unread.
	Unread map[string]int64 `json:"u,omitempty"` // by date: their lowest number
	Last   int64            `json:"e,omitempty"` // their highest number
	Next   int64            `json:"n,omitempty"` // the value of Below once they are read
}

const allLines = -1

// maxCursor bounds the decompressed size of a cursor.
const maxCursor = 1 << 20

func (c *cursor) progressOf(writer string) *progress {
	if c.Writers[writer] == nil {
		c.Writers[writer] = new(progress)
	}
	p := c.Writers[writer]
	if p.Lines == nil {
		p.Lines = map[int64]int{}
	}
	return p
}

func (p *progress) hasRead(number int64) bool { return number < p.Below || p.Lines[number] == allLines }

// advance marks the batches below a number as read, except for the backlog.
func (p *progress) advance(below int64) {
	p.Next = below
	for _, number := range p.Unread {
		below = min(below, number)
	}
	if len(p.Unread) == 0 {
		p.Last, p.Next = 0, 0
	}
	p.Below = max(p.Below, below)
	maps.DeleteFunc(p.Lines, func(number int64, _ int) bool { return number < p.Below })
}

// encode compresses the cursor, because it has an entry for each start of a gateway within the retention, and is sent in a URL.
func (c *cursor) encode() string {
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.DefaultCompression) // the level is valid
	_ = json.NewEncoder(w).Encode(c)                           // writes to a bytes.Buffer cannot fail
	_ = w.Close()
	return base64.RawURLEncoding.EncodeToString(packed.Bytes())
}

func parseCursor(text, scope string) (*cursor, error) {
	var c cursor
	plain := flate.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(text)))
	if json.NewDecoder(io.LimitReader(plain, maxCursor)).Decode(&c) != nil || c.Writers == nil || slices.ContainsFunc(c.listUnreadDates(), isNoDate) {
		return nil, iam.Errorf(iam.ValidationError, "The cursor is damaged, or is not from the access log. Start again without it.")
	}
	if c.Scope != scope {
		return nil, iam.Errorf(iam.ValidationError, "The cursor is for another account or other event types. Use a separate cursor for each.")
	}
	return &c, nil
}
