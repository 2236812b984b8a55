package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/sidecar/protocol"
)

const (
	// taskTimeout is the maximum duration of a task.
	taskTimeout = 2 * time.Minute
	// pollRetry is the pause after the sidecar has failed to respond.
	pollRetry = 2 * time.Second
)

// ServeTasks runs the store's tasks until ctx is done. They arrive through the sidecar, so the gateway needs no address at which
// the operator can reach it. address is the one in the gateway's reports.
func (g *Gateway) ServeTasks(ctx context.Context, address string) {
	var running sync.WaitGroup
	defer running.Wait()
	for ctx.Err() == nil {
		task, err := g.config.Sidecar.ExchangeTask(ctx, &protocol.Task{Gateway: address})
		switch {
		case err != nil:
			select {
			case <-time.After(pollRetry):
			case <-ctx.Done():
			}
		case task.ID != 0:
			running.Go(func() {
				task.Body = g.runTask(ctx, task.Body)
				_, _ = g.config.Sidecar.ExchangeTask(context.WithoutCancel(ctx), &task) // the store reports a missing result
			})
		}
	}
}

// runTask returns a [v1.GatewayTask] with its result.
func (g *Gateway) runTask(ctx context.Context, text string) string {
	ctx, cancel := context.WithTimeout(ctx, taskTimeout)
	defer cancel()
	var task v1.GatewayTask
	err := json.Unmarshal([]byte(text), &task)
	switch {
	case err != nil:
	case task.Locate != nil:
		task.Locate.Copies = g.findCopies(ctx, task.Locate.Bucket)
	case task.Compare != nil:
		err = g.compareBucket(ctx, task.Compare)
	case task.Prepare != nil:
		err = g.prepareBucket(ctx, task.Prepare)
	case task.Protect != nil:
		err = g.copyProtections(ctx, task.Protect)
	case task.Rules != nil:
		g.surveyRules(ctx, task.Rules)
	case task.Folders != nil: // Until the floor is 21: a node of 0.23 sends it
		err = g.copyProtections(ctx, task.Folders)
	default:
		err = errors.New("the gateway does not support this task: upgrade it")
	}
	result, _ := json.Marshal(task) // it has only strings and numbers
	if err == nil && len(result) > protocol.MaxTaskResult {
		err = errors.New("the keys that differ are too long to be listed")
	}
	if err != nil {
		result, _ = json.Marshal(v1.GatewayTask{Error: err.Error()})
	}
	return string(result)
}

// ExchangeTask implements [Sidecar].
func (s Socket) ExchangeTask(ctx context.Context, t *protocol.Task) (protocol.Task, error) {
	return s.Client.ExchangeTask(ctx, t)
}
