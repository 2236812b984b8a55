package bucket

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health/sitewide"
)

// logHosts is what the connected hosts report about their access logs.
type logHosts struct {
	buckets []string // to which a gateway can write a log

	unlogged, outdated []string
	keepDays           *int // the shortest retention that is set
}

func surveyLogHosts(c *call.Call) *logHosts {
	hosts := &logHosts{buckets: listLogBuckets(c.View)}
	sidecars, _ := c.AwaitSidecarReports()
	for _, s := range sidecars {
		if !s.Connected {
			continue
		}
		if len(s.Status.Gateways) == 0 && s.Address != "" { // the gateway in a node's process reports only some seconds after the start
			hosts.unlogged = append(hosts.unlogged, s.Name)
		}
		for _, g := range s.Status.Gateways {
			if g.Backend != "" && time.Duration(g.Age)*time.Second <= nodeapi.MaxGatewaySilence {
				hosts.addGateway(&s, &g)
			}
		}
	}
	return hosts
}

func (h *logHosts) addGateway(s *nodeapi.Sidecar, g *iam.GatewayStatus) {
	name, report := s.NameGateway(g.Address), sitewide.Report{Values: g.Settings}
	bucket, hasSettings := report.Get("access_log.bucket") // a gateway in a node's process has none
	if g.Backend == iam.MiddlewareBackend || hasSettings && !slices.Contains(h.buckets, bucket) {
		h.unlogged = append(h.unlogged, name)
		return
	}
	// Until the floor is 21: a gateway or its sidecar can be older than the setting.
	if _, isCurrent := report.Get(iam.ReadLogSupport); hasSettings && (!isCurrent || s.Level < iam.ReadLogLevel) {
		h.outdated = append(h.outdated, name)
	}
	text, _ := report.Get("access_log.keep_days")
	if days, err := strconv.Atoi(text); err == nil && (h.keepDays == nil || *h.keepDays == 0 || days != 0 && days < *h.keepDays) {
		h.keepDays = &days
	}
}

// warn adds a warning for each kind of host that logs no reads of the bucket. Only the operator gets their names.
func (h *logHosts) warn(c *call.Call) {
	add := func(hosts []string, format string) {
		if len(hosts) == 0 {
			return
		}
		names := "the operator can list them with the same command"
		if SeesAllBuckets(c) {
			names = strings.Join(slices.Compact(slices.Sorted(slices.Values(hosts))), ", ") // a gateway reports once for each S3 server
		}
		c.Warnings = append(c.Warnings, fmt.Sprintf(format, names))
	}
	add(h.unlogged, "Some connected hosts write no access log, so a search misses their reads without a gap: %s.")
	add(h.outdated, "Some gateways ignore this setting until they and their sidecars are upgraded: %s.")
}
