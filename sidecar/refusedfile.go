package sidecar

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/sidecar/internal/sealedfile"
)

// denialSaveInterval is how often denied requests are saved if there are new ones. A crash loses those
// recorded since the last save.
const denialSaveInterval = time.Minute

// The file of denied requests consists of a header chunk followed by one chunk per share.
type (
	denialFileHeader struct {
		Count uint64
		Began iam.Time // zero unless saved at shutdown, since later denials may be missing
	}
	savedDenials struct {
		Account iam.AccountID
		Others  bool
		Lost    iam.Time
		Rows    []iam.RefusedRequest
	}
)

// restore loads the denied requests that a previous run saved. A missing file is not an error.
func (l *refusals) restore(from *KeepConfig) error {
	file, err := os.Open(from.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer file.Close()
	in, err := sealedfile.NewReader(file, from.Key)
	if err != nil {
		return fmt.Errorf("%s: %w", from.Path, err)
	}
	next := func(into any) error {
		chunk, err := in.Next()
		if err != nil {
			return err
		}
		return json.Unmarshal(chunk, into)
	}
	var about denialFileHeader
	if err := next(&about); err != nil {
		return fmt.Errorf("%s: %w", from.Path, err)
	}
	shares := make(map[share]*denialRows)
	for {
		var kept savedDenials
		if err := next(&kept); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return fmt.Errorf("%s: %w", from.Path, err)
		}
		rows := &denialRows{rows: kept.Rows, lost: kept.Lost}
		for i := range kept.Rows {
			rows.size += sizeOf(&kept.Rows[i])
		}
		shares[share{kept.Account, kept.Others}] = rows
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.shares, l.count = shares, about.Count
	if about.Began != 0 {
		l.began = min(l.began, about.Began)
	}
	return nil
}

// save writes all buffered denials. ended means that no more will be recorded.
func (l *refusals) save(to *KeepConfig, ended bool) error {
	l.mu.Lock()
	about, all := denialFileHeader{Count: l.count}, make([]savedDenials, 0, len(l.shares))
	if ended {
		about.Began = l.began
	}
	for of, m := range l.shares {
		all = append(all, savedDenials{of.account, of.others, m.lost, slices.Clone(m.rows)})
	}
	l.mu.Unlock()

	return durable.WriteWith(to.Path, func(file *os.File) error { return writeDenials(file, to.Key, about, all) })
}

func writeDenials(file io.Writer, key sealedfile.Deriver, about denialFileHeader, all []savedDenials) error {
	out, err := sealedfile.NewWriter(file, key)
	if err != nil {
		return err
	}
	add := func(part any) error {
		chunk, err := json.Marshal(part)
		if err == nil {
			_, err = out.Append(chunk)
		}
		return err
	}
	err = add(about)
	for i := 0; i < len(all) && err == nil; i++ {
		err = add(all[i])
	}
	return err
}

// saveDenials writes the file, and reports a failure to the KeepFailed callback.
func (a *Authorizer) saveDenials(ended bool) {
	if err := a.refusals.save(a.config.Refused, ended); err != nil && a.config.Events.KeepFailed != nil {
		a.config.Events.KeepFailed(err)
	}
}

// saveDenialsLoop saves denied requests periodically, and a final time when ctx is done.
func (a *Authorizer) saveDenialsLoop(ctx context.Context) {
	tick := time.NewTicker(denialSaveInterval)
	defer tick.Stop()
	for saved := uint64(0); ; {
		select {
		case <-tick.C:
			a.refusals.mu.Lock()
			count := a.refusals.count
			a.refusals.mu.Unlock()
			if count != saved {
				a.saveDenials(false)
			}
			saved = count
		case <-ctx.Done():
			a.saveDenials(true)
			return
		}
	}
}
