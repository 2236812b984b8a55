package accesslog

import (
	"context"
	"errors"
	"strings"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/clockguard"
)

// expireInterval is how often a gateway deletes expired events. Every gateway does so; deletions are idempotent.
const expireInterval = 6 * time.Hour

// expireRetry is the interval after a failure, and while deletion is postponed.
const expireRetry = 5 * time.Minute

// retentionCutoff returns the start of the oldest day that is retained, or zero if all are.
func retentionCutoff(now time.Time, days int) time.Time {
	if days == 0 {
		return time.Time{}
	}
	return now.UTC().Truncate(24*time.Hour).AddDate(0, 0, -days)
}

func (l *Log) runExpiration(ctx context.Context) {
	guard := clockguard.New(l.config.Now, l.config.IsClockWrong)
	for pause := expireRetry; l.config.KeepDays > 0; {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
		now := l.config.Now()
		if !guard.AllowsDeletion() {
			pause = expireRetry
			continue
		}
		pause = expireInterval
		if err := l.expireAt(ctx, now); err != nil && ctx.Err() == nil {
			l.logger.Warn("cannot delete expired access log events", "bucket", l.config.Bucket, "reason", err)
			pause = expireRetry
		}
	}
}

// Expire deletes the events and status objects from before the retention period, and records that in the bucket. It leaves objects of
// other names alone. It needs no free space: the record is then written as soon as there is some.
func (l *Log) Expire(ctx context.Context) error { return l.expireAt(ctx, l.config.Now()) }

func (l *Log) expireAt(ctx context.Context, now time.Time) error {
	if owner, err := l.objects.Owner(ctx); err != nil || !v1.IsAccessLogAccount(owner) {
		return err
	}
	days, err := l.findRetention(ctx)
	if err != nil || days == 0 {
		return ignoreNotFound(err) // the bucket does not exist yet
	}
	cutoff := retentionCutoff(now, days)
	date := cutoff.Format(time.DateOnly)
	b, err := l.readBegan(ctx)
	if ignoreNotFound(err) != nil {
		return err
	}
	if b.Time.Before(cutoff) {
		l.expired.Store(&date)
		_ = l.recordExpiration(ctx) // it is repeated below, and with each flush
	}
	if err := l.expireFolder(ctx, accountPrefix, date); err != nil {
		return ignoreNotFound(err) // the bucket does not exist yet
	}
	return errors.Join(l.expireStatuses(ctx, statusPrefix, cutoff), l.expireStatuses(ctx, stoppedPrefix, cutoff),
		l.expireStatuses(ctx, restoredPrefix, cutoff), l.recordExpiration(ctx))
}

func (l *Log) expireStatuses(ctx context.Context, prefix string, cutoff time.Time) error {
	others, err := l.readStatuses(ctx, prefix)
	for key, s := range others {
		if err == nil && s != nil && s.Due.Before(cutoff) && s.Replaced.Before(cutoff) {
			err = l.objects.Delete(ctx, key)
		}
	}
	return err
}

// recordExpiration writes the date before which this process deletes events, and removes earlier dates. The date is in the name of
// an object, so that gateways with different retention periods cannot overwrite one another's.
func (l *Log) recordExpiration(ctx context.Context) error {
	date := l.expired.Load()
	if date == nil {
		return nil
	}
	if err := l.objects.Put(ctx, expiredPrefix+*date, []byte("{}\n")); err != nil {
		return err
	}
	l.expired.CompareAndSwap(date, nil)
	dates, err := l.listExpirations(ctx)
	for _, earlier := range dates {
		if err == nil && earlier < *date {
			err = l.objects.Delete(ctx, expiredPrefix+earlier)
		}
	}
	return err
}

func (l *Log) listExpirations(ctx context.Context) (dates []string, err error) {
	keys, err := l.objects.List(ctx, expiredPrefix, false)
	for _, key := range keys {
		if date, err := time.Parse(expiredPrefix+time.DateOnly, key); err == nil {
			dates = append(dates, date.Format(time.DateOnly))
		}
	}
	return dates, err
}

// expireFolder descends from accounts through types to dates.
func (l *Log) expireFolder(ctx context.Context, prefix, cutoff string) error {
	date, isDate := parseDatePrefix(prefix)
	if isDate && date >= cutoff {
		return nil
	}
	entries, err := l.objects.List(ctx, prefix, !isDate)
	if err != nil {
		return err
	}
	if isDate {
		return inParallel(ctx, parallelWrites, entries, func(ctx context.Context, key string) error {
			if _, isOwn := parseObjectKey(key); !isOwn {
				return nil
			}
			return l.objects.Delete(ctx, key)
		})
	}
	for _, entry := range entries {
		if entry != prefix && strings.HasSuffix(entry, "/") && strings.Count(entry, "/") <= 3 {
			if err := l.expireFolder(ctx, entry, cutoff); err != nil {
				return err
			}
		}
	}
	return nil
}
