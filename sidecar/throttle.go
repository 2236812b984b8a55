package sidecar

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
	"github.com/doorward/doorward/sidecar/rates"
)

// Turn returns how long a request that was decided with [Request.TakesTurns] must wait before it starts, or before
// its body continues. Turn never blocks; [TakeTurn] does the waiting.
func (a *Authorizer) Turn(t *protocol.Turn) (answer protocol.TurnAnswer) {
	v := a.replica.Current()
	if v == nil || !v.Limited {
		return answer
	}
	i := &inquiry{authorizer: a, view: v, now: iam.At(a.config.Now())}
	if t.AccessKey != "" {
		i.who = callersOf(v).find(v.View, iam.AccessKeyID(t.AccessKey))
	}
	limits := i.limitsOfCaller()
	own := len(limits)
	limits = append(limits, i.limitsOfBucket(t.Bucket)...)
	use := rates.Use{Requests: t.Requests, Upload: t.Upload, Download: t.Download}
	from := min(int(t.From), len(limits))
	switch {
	case t.Left:
		a.rates.Return(i.now, limits[:from], use)
		if from > 0 { // it has already left the queues of the earlier limits
			a.rates.Dequeue(limits[from-1])
		}
		return answer
	case t.Requests == 0:
		answer.Wait = uint32(a.rates.Flow(i.now, limits, use))
		return answer
	case t.Paid && from < own:
		a.rates.Spend(i.now, limits[:own], rates.Use{Requests: t.Requests - 1})
		from = own
	}
	for n := from; n < len(limits); n++ {
		wait, full := a.rates.Queue(i.now, limits[n], use)
		switch {
		case full != rates.None:
			a.rates.Return(i.now, limits[from:n], use)
			answer.Refusal = i.throttleMessage(&limits[n], full)
			return answer
		case wait > 0:
			answer.Wait, answer.More, answer.From = uint32(wait), true, uint8(n+1)
			return answer
		}
	}
	return answer
}

// throttleMessage returns the message for a throttled request. It does not disclose the owner or the value of another account's limit.
func (i *inquiry) throttleMessage(l *rates.Limit, kind rates.Kind) string {
	const please = "Please reduce your request rate"
	bucket, ofBucket := strings.CutPrefix(l.Of, iam.LimitsOfBucket(""))
	whose := "your account"
	switch {
	case strings.HasPrefix(l.Of, outsiderPrefix), i.who == nil, ofBucket && i.ownerOf(bucket) != i.who.identity.Principal.Account:
		return please + "."
	case ofBucket:
		whose = "the bucket " + bucket
	case l.Of != iam.LimitsOfAccount(i.who.identity.Principal.Account):
		whose = "your user"
	}
	limit := fmt.Sprintf("%d requests", l.Requests)
	switch kind {
	case rates.Upload:
		limit = fmt.Sprintf("%d bytes of uploads", l.Upload)
	case rates.Download:
		limit = fmt.Sprintf("%d bytes of downloads", l.Download)
	}
	return fmt.Sprintf("%s: the limit of %s is %s per second, and too many requests are queued.", please, whose, limit)
}

// maxQueuedRequests is the maximum number of queued proxy requests. Each holds a connection that other requests also need.
const maxQueuedRequests = 256

var errQueueFull = &sigv4.Error{Code: sigv4.SlowDown, Status: 503, Message: "Please reduce your request rate: too many requests are queued."}

// Admit blocks until the rate limits admit a request that a proxy will then forward. It returns the error for the client, or nil.
func (a *Authorizer) Admit(ctx context.Context, q *Request, d *Decision) *sigv4.Error {
	defer a.admitting.Add(-1)
	if a.admitting.Add(1) > maxQueuedRequests {
		return errQueueFull
	}
	t := protocol.Turn{AccessKey: string(d.AccessKey), Requests: 1}
	if d.Allowed() {
		t.Bucket, t.Upload = d.Bucket, declaredSize(q)
	}
	err := TakeTurn(ctx, t, func(_ context.Context, t *protocol.Turn) (protocol.TurnAnswer, error) { return a.Turn(t), nil })
	if err == nil {
		return nil
	}
	return clientError(err)
}

// TakeTurn blocks until ask ([Authorizer.Turn]) lets a request start or a body continue. It returns SlowDown if the
// queue is full or the wait too long, and the error of ctx if the client disconnects while waiting.
func TakeTurn(ctx context.Context, t protocol.Turn, ask func(context.Context, *protocol.Turn) (protocol.TurnAnswer, error)) error {
	for {
		answer, err := ask(ctx, &t)
		if err != nil {
			return err
		}
		if answer.Refusal != "" {
			return &sigv4.Error{Code: sigv4.SlowDown, Status: 503, Message: answer.Refusal}
		}
		t.From = answer.From
		if answer.Wait > 0 {
			timer := time.NewTimer(time.Duration(answer.Wait) * time.Millisecond)
			select {
			case <-timer.C:
			case <-ctx.Done():
				timer.Stop()
				if t.Left = t.Requests > 0; t.Left {
					_, _ = ask(context.WithoutCancel(ctx), &t) // return the unused tokens
				}
				return ctx.Err()
			}
		}
		if !answer.More {
			return nil
		}
	}
}

func (w *frameWork) answerTurn() {
	answer := w.authorizer.Turn(&w.turn)
	w.out, w.err = answer.Append(w.out)
	w.items++
}
