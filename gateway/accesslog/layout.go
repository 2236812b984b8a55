package accesslog

import (
	"path"
	"strings"
	"time"

	"github.com/doorward/doorward/iam"
)

// The bucket has these objects:
//
//	account=OWNER/type=TYPE/date=DATE/NEWEST-OLDEST-ID-GATEWAY.json.gz   events, or gaps; never rewritten
//	status/INSTANCE.json                                                 a process that runs or has crashed
//	stopped/INSTANCE.json                                                a process that has stopped cleanly
//	restored/TIME-GATEWAY.json                                           a period whose events a restore of the bucket has erased
//	expired/DATE                                                         the days before DATE were deleted
//	retention/GATEWAY.json                                               the retention that was last set at a gateway
//	began.json                                                           when the log was enabled
const (
	accountPrefix   = "account="
	statusPrefix    = "status/"
	stoppedPrefix   = "stopped/"
	restoredPrefix  = "restored/"
	expiredPrefix   = "expired/"
	retentionPrefix = "retention/"
	beganKey        = "began.json"
	objectSuffix    = ".json.gz"
)

// gapType is the type of the objects that list dropped events.
const gapType = "gap"

// clockLayout is the time of day in an object's name.
const clockLayout = "150405.000000000"

func typePrefix(account iam.AccountID, kind string) string {
	return accountPrefix + string(account) + "/type=" + kind + "/"
}

func datePrefix(account iam.AccountID, kind, date string) string {
	return typePrefix(account, kind) + "date=" + date + "/"
}

// parseDatePrefix returns the date of a folder of objects.
func parseDatePrefix(prefix string) (date string, ok bool) {
	date, ok = strings.CutPrefix(path.Base(prefix), "date=")
	_, err := time.Parse(time.DateOnly, date)
	return date, ok && err == nil && strings.HasSuffix(prefix, "/")
}

// objectKey returns the key of a sealed batch. Retries use the same key, so no event is stored twice.
func (b *batch) objectKey(gateway string) string {
	newest, oldest := b.newest.UTC(), b.oldest.UTC()
	name := strings.Join([]string{newest.Format(clockLayout), oldest.Format(clockLayout), b.id, strings.Map(toKeyRune, gateway)}, "-")
	return datePrefix(b.account, b.kind, newest.Format(time.DateOnly)) + name + objectSuffix
}

// toKeyRune replaces the characters that some S3 servers treat specially.
func toKeyRune(r rune) rune {
	if 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '-' || r == '.' {
		return r
	}
	return '_'
}

// source is an object or a buffered batch that a search can read.
type source struct {
	id             string
	oldest, newest string   // in timeLayout
	key            string   // of an object
	chunks         [][]byte // of a batch
	compressed     bool
}

// parseObjectKey is the inverse of [batch.objectKey].
func parseObjectKey(key string) (source, bool) {
	folder, name := path.Split(key)
	date, isDate := parseDatePrefix(folder)
	parts := strings.SplitN(name, "-", 4)
	if !isDate || len(parts) < 4 || !strings.HasSuffix(name, objectSuffix) {
		return source{}, false
	}
	newest, errNewest := time.Parse(time.DateOnly+clockLayout, date+parts[0])
	oldest, errOldest := time.Parse(time.DateOnly+clockLayout, date+parts[1])
	return source{id: parts[2], oldest: formatTime(oldest), newest: formatTime(newest), key: key, compressed: true}, errNewest == nil && errOldest == nil
}
