package listing

import (
	"crypto/rand"
	"encoding/base64"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/fileserver/internal/fault"
)

// maxMarks is the number of processes that a continuation token remembers.
const maxMarks = 8

var processID, processStart = rand.Text()[:8], time.Now()

// processClock is valid only in this process, so hosts need not agree on the time.
func processClock() time.Duration { return time.Since(processStart) }

// token is the position of a listing.
type token struct {
	after string   // the last key
	marks []string // for each process that has served a page: its ID, and its clock at its first page
}

func parseToken(text string) (token, error) {
	data, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return token{}, fault.InvalidArgument("continuation-token", text, "a token as this server returned it")
	}
	after, marks, _ := strings.Cut(string(data), "\x00")
	return token{after, strings.Fields(marks)}, nil
}

// String is encoded, because XML cannot represent every key.
func (t token) String() string {
	return base64.RawURLEncoding.EncodeToString([]byte(t.after + "\x00" + strings.Join(t.marks, " ")))
}

// join returns when this process first served a page of the listing, and marks the token if that is now.
func (t *token) join() time.Duration {
	t.marks = t.marks[max(0, len(t.marks)-maxMarks):]
	for _, mark := range t.marks {
		text, isOwn := strings.CutPrefix(mark, processID)
		if began, err := strconv.ParseInt(text, 36, 64); isOwn && err == nil {
			return time.Duration(began)
		}
	}
	now := processClock()
	t.marks = append(t.marks, processID+strconv.FormatInt(int64(now), 36))
	return now
}
