package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/accesslog"
)

// Survey is what a gateway's S3 servers have of the buckets that a store records.
type Survey struct {
	// Missing has the cause for each bucket that cannot be served.
	Missing map[string]string
	// KeepDays is the longest of the configured retention of the access log and the recorded ones. Zero means no limit.
	KeepDays int
}

// SurveyBuckets takes the name of each bucket's server, or "" for the first. It needs no Sidecar, and changes nothing.
func (c *Config) SurveyBuckets(ctx context.Context, assigned map[string]string) (*Survey, error) {
	var servers router
	for _, config := range c.AllBackends() {
		if _, err := config.CheckBackend(ctx); err != nil { // some servers respond with 404 to a wrong key
			return nil, err
		}
		s, err := newBackendServer(config)
		if err != nil {
			return nil, err
		}
		servers.all = append(servers.all, s)
	}
	first := servers.all[0]
	survey := &Survey{Missing: map[string]string{}}
	for bucket, name := range assigned {
		name = cmp.Or(name, first.config.Name)
		if s := servers.find(name); s == nil {
			survey.Missing[bucket] = "the settings of this gateway lack its S3 server " + name
		} else if err := s.checkServes(ctx, bucket); err != nil {
			survey.Missing[bucket] = fmt.Sprintf("the S3 server %s %v", name, err)
		}
	}
	s := cmp.Or(servers.find(assigned[c.AccessLog.Bucket]), first)
	log := &accesslog.Bucket{Name: c.AccessLog.Bucket, NewRequest: s.newBackendRequest, Send: s.signAndSend}
	var err error
	survey.KeepDays, err = c.AccessLog.FindLongestRetention(ctx, log)
	if err != nil {
		return nil, fmt.Errorf("cannot read the recorded retention of the access log: %w\nTo continue without deleting events, set access_log.keep_days to 0", err)
	}
	return survey, nil
}

// checkServes returns the predicate of a sentence about the server. It waits only once for a server that does not respond.
func (s *backendServer) checkServes(ctx context.Context, bucket string) error {
	if err := s.unreachable.get(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	response, err := s.signAndSend(s.newBackendRequest(ctx, http.MethodHead, bucket, "", http.Header{contentSum: {sigv4.UnsignedPayload}}, ""))
	if err != nil {
		s.unreachable.set(fmt.Errorf("does not respond: %w", err))
		return s.unreachable.get()
	}
	response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		return nil
	case http.StatusNotFound:
		return errors.New("does not have it")
	}
	return fmt.Errorf("responds with status %d", response.StatusCode)
}
