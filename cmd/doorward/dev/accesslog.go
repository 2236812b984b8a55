package dev

import (
	"fmt"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/gateway/accesslog"
	"github.com/doorward/doorward/iam"
)

// accessLogConfig configures the access log of dev mode's gateway. Unlike the default, it logs reads and flushes more often.
var accessLogConfig = accesslog.Config{
	Bucket: v1.AccessLogBucket, Reads: []string{"*"}, Flush: 30 * time.Second, Gateway: "dev",
	KeepDays: accesslog.DefaultKeepDays, InheritsRetention: true,
}

// enableAccessLog turns the access log on in a store with sample data, unless it has been on before. It runs before
// the gateway starts, so that the log has the uploads of the samples.
func (p *parts) enableAccessLog() error {
	if _, exists := p.node.View().Bucket(v1.AccessLogBucket); exists || !p.Sample {
		return nil
	}
	root, err := findActiveKey(p.node, iam.KindRoot, "")
	if err != nil || root.AccessKeyID == "" {
		return err
	}
	store, err := client.New(client.Config{Endpoint: p.ready.Endpoint, Credentials: root, Timeout: startTime, UserAgent: "doorward/" + p.Version})
	if err != nil {
		return err
	}
	if _, err := store.EnableAccessLog(p.running, v1.AccessLogBucket); err != nil {
		fmt.Fprintf(p.Err, "doorward: the access log stays off: %v\n", err) // the policies of an existing store can prevent it
		return nil
	}
	return current(p.running, p.authorizer, p.node)
}
