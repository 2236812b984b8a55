package config

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/gateway/accesslog"
)

// AccessLog holds a gateway's settings for the access log.
type AccessLog struct {
	Bucket       string   `yaml:"bucket"`
	Reads        []string `yaml:"reads"`
	KeepDays     *int     `yaml:"keep_days"` // nil: inherited
	FlushSeconds int      `yaml:"flush_seconds"`
}

// noAccessLog is the value of access_log.bucket that turns the log off.
const noAccessLog = "none"

func defaultAccessLog() AccessLog {
	return AccessLog{Bucket: v1.AccessLogBucket, FlushSeconds: int(accesslog.DefaultFlush / time.Second)}
}

func (a *AccessLog) validate() error {
	if err := policy.CheckBucket(a.Bucket); err != nil {
		return fmt.Errorf("access_log.bucket: %w; set it to the name of a bucket, or to %s", err, noAccessLog)
	}
	for _, bucket := range a.Reads {
		if err := policy.CheckBucket(bucket); err != nil && bucket != "*" {
			return fmt.Errorf(`access_log.reads: %w; list bucket names, or "*" for all buckets`, err)
		}
	}
	switch {
	case a.KeepDays != nil && (*a.KeepDays < 0 || *a.KeepDays > accesslog.MaxKeepDays):
		return errors.New("access_log.keep_days must be between 0 and 36500: set 0 for no limit")
	case a.FlushSeconds < 1 || a.FlushSeconds > 3600:
		return fmt.Errorf("access_log.flush_seconds is %d: want 1 to 3600", a.FlushSeconds)
	}
	return nil
}

// AccessLogConfig returns the configuration of the gateway's access log.
func (g *Gateway) AccessLogConfig() accesslog.Config {
	a := &g.AccessLog
	if a.Bucket == noAccessLog {
		return accesslog.Config{}
	}
	return accesslog.Config{
		Bucket: a.Bucket, Reads: a.Reads, Flush: time.Duration(a.FlushSeconds) * time.Second, Gateway: g.Name, Address: g.Listen, State: g.State,
		KeepDays: *cmp.Or(a.KeepDays, new(accesslog.DefaultKeepDays)), InheritsRetention: a.KeepDays == nil,
	}
}
