package accesslog

import (
	"context"
	"strings"
	"time"
)

// expireInterval is how often a gateway deletes expired events. Every gateway does so; deletions are idempotent.
const expireInterval = 6 * time.Hour

// retentionCutoff returns the start of the oldest day that is retained, or zero if all are.
func (l *Log) retentionCutoff() time.Time {
	if l.config.KeepDays == 0 {
		return time.Time{}
	}
	return l.config.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -l.config.KeepDays)
}

func (l *Log) runExpiration(ctx context.Context) {
	for pause := time.Minute; l.config.KeepDays > 0; pause = expireInterval {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
		if !l.opened.Load() || l.Warning() != "" { // the bucket may belong to another account
			continue
		}
		if err := l.expire(ctx); err != nil && ctx.Err() == nil {
			l.logger.Warn("cannot delete expired access log events", "bucket", l.config.Bucket, "reason", err)
		}
	}
}

// expire deletes the events and status objects from before the retention period. It leaves objects of other names alone.
func (l *Log) expire(ctx context.Context) error {
	cutoff := l.retentionCutoff()
	if err := l.expireFolder(ctx, accountPrefix, cutoff.Format(time.DateOnly)); err != nil {
		return err
	}
	others, err := l.readStatuses(ctx)
	for key, s := range others {
		if err == nil && s != nil && s.Due.Before(cutoff) && s.Replaced.Before(cutoff) {
			err = l.objects.Delete(ctx, key)
		}
	}
	return err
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
