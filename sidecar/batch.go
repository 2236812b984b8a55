package sidecar

import (
	"context"
	"sync"

	"github.com/doorward/doorward/sidecar/protocol"
	"github.com/doorward/doorward/sidecar/replica"
)

// batchSize is how many checks of a frame take each step of a decision together.
// A decision runs through more code than a processor holds at hand, so that fetching it
// costs as much as some of the steps; this way it is fetched once for all of them. That saves 8 % of the
// processor time of mixed traffic in frames of 64 checks, the client's included.
const batchSize = 8

// batch is the memory of so many checks.
type batch [batchSize]batched

// batched is one of them.
type batched struct {
	began    protocol.Items // where its item begins
	check    protocol.Check
	request  Request
	decision Decision
	inquiry  *inquiry
	err      error
}

// batches are used again: between uses they hold nothing that anyone looks at.
var batches = sync.Pool{New: func() any {
	all := new(batch)
	for k := range all {
		all[k].inquiry = newInquiry()
	}
	return all
}}

// authorizeBatch decides about the requests of a batch without waiting, and returns how
// many it has decided about. The first that would have to wait ends the batch: no signature
// is looked at before a doubtful one ahead of it, so that wrong ones are counted in order.
func (a *Authorizer) authorizeBatch(row []batched) int {
	now := a.config.Now()
	for k := range row {
		b := &row[k]
		b.inquiry.begin(a, replica.Impatient, &b.decision, now)
		b.inquiry.about(&b.request)
		b.inquiry.beside, b.err = len(row), nil
	}
	decided := len(row)
	for _, step := range steps {
		for k := range row[:decided] {
			b := &row[k]
			if b.err == nil {
				b.err = step(b.inquiry)
			}
			if b.err == replica.ErrImpatient {
				decided = k
				break
			}
		}
	}
	for k := range row {
		b := &row[k]
		if k < decided {
			b.inquiry.settle(b.err)
		}
		b.inquiry.end()
	}
	return decided
}

// answerBatch answers the next checks of a frame together. It returns false if the one
// that is next then has to be looked at by itself, or if there is none.
func (w *frameWork) answerBatch(ctx context.Context) bool {
	if w.header.Type != protocol.TypeCheck || ctx != replica.Impatient || w.left.Left() < 2 {
		return false
	}
	all := batches.Get().(*batch)
	defer batches.Put(all)
	n := 0
	for ; n < batchSize && w.left.Left() > 0; n++ {
		b := &all[n]
		b.began = w.left
		if _, err := w.left.NextCheck(&b.check); err != nil || b.check.Each {
			w.left = b.began
			break
		}
		b.request.take(&b.check, w.client)
	}
	decided := w.authorizer.authorizeBatch(all[:n])
	for k := range all[:decided] {
		w.authorizer.recordUnmetNeed(&all[k].request, &all[k].decision)
		w.forwards = all[k].check.Forwards
		w.append(&all[k].decision)
	}
	if decided < n {
		w.left = all[decided].began
	}
	return decided == batchSize && w.err == nil
}
