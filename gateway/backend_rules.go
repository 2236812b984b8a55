package gateway

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/gateway/move"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

const (
	// ruleSurveyTime is below the time that the store waits, so that it gets the results for the buckets that were read.
	ruleSurveyTime = 6 * time.Second
	// parallelSurveys is the number of buckets that are read at a time.
	parallelSurveys = 16
)

func (g *Gateway) surveyRules(ctx context.Context, task *v1.RuleSurvey) {
	ctx, cancel := context.WithTimeout(ctx, ruleSurveyTime)
	defer cancel()
	var surveys sync.WaitGroup
	slots := make(chan struct{}, parallelSurveys)
	for n := range task.Buckets {
		slots <- struct{}{}
		surveys.Go(func() {
			defer func() { <-slots }()
			b := &task.Buckets[n]
			found, err := g.listRules(ctx, b.Bucket, task.DeleteFor)
			b.Found = found
			if err != nil {
				b.Error = err.Error()
				_, b.IsUnavailable = errors.AsType[move.Unavailable](err)
			}
		})
	}
	surveys.Wait()
}

func (g *Gateway) listRules(ctx context.Context, name string, deleteFor iam.AccountID) ([]string, error) {
	q := newBucketQuery(name)
	var d sidecar.Decision
	g.config.Sidecar.AuthorizeObjects(ctx, &q, &d, func(*sidecar.Decision) {})
	server := g.route(&d)
	switch {
	case d.Bucket != name:
		return nil, fmt.Errorf("the sidecar did not report the bucket's S3 server: %s", d.Message())
	case server == g.nowhere:
		return nil, errors.New("the gateway does not have the bucket's S3 server")
	case deleteFor != "" && d.BucketAccount != deleteFor:
		return nil, errors.New("the bucket has been assigned again, or the gateway lags")
	}
	bucket, err := server.openBucket(ctx, name)
	if err != nil {
		return nil, move.Unavailable{Cause: err}
	}
	return bucket.ListRules(ctx, deleteFor != "")
}
