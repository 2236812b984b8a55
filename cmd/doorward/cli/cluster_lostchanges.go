package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

func newLostChanges(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "lost-changes DIRECTORY",
		Short: "List the changes that a stopped node has and the store lacks",
		Long: `Compare the audit log in the data directory of a stopped node with the audit log of the store
at --endpoint, and list the changes that only the node has, oldest first. Repeat them after a
restore, recovery or takeover, especially revocations. DIRECTORY may also be a folder
former-DATE that a rejoin has left. A node lacks the changes that were made while it was down.
The command also names the buckets that these changes have switched to another S3 server.`,
		Example: `  doorward cluster lost-changes /var/lib/doorward.old`,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			dir := audit.StoreDir(filepath.Join(args[0], "audit"))
			node := func(after uint64, limit int) ([]audit.Entry, error) { return audit.Read(dir, after, limit) }
			if first, err := node(0, 1); err != nil || len(first) == 0 {
				return withHint(errors.Join(fmt.Errorf("%s has no readable audit log", args[0]), err), "Name the data directory of a node, and run the command as its owner or as root.")
			}
			lost, err := findLostChanges(node, func(after uint64, limit int) ([]audit.Entry, error) {
				page, err := client.Get(ctx, c, v1.ReadAudit, v1.After.Is(int(after)), v1.Limit.Is(limit))
				return page.Entries, err
			})
			if err != nil {
				return err
			}
			if len(lost) == 0 {
				a.say("The store has every change that this node has.")
			}
			t := &table{header: []string{"TIME", "CALLER", "CALL"}}
			for _, call := range lost {
				t.add(call.Time, string(call.Caller), strings.Join(callWords(&call), " "))
			}
			err = a.list(lost, t)
			a.showSwitchedBuckets(lost)
			return err
		}),
	}
}

// auditReader returns up to limit entries of an audit log after a sequence number.
type auditReader func(after uint64, limit int) ([]audit.Entry, error)

// next returns the sequence number and hash of the first entry after a sequence number, or zero values if there is none.
func (read auditReader) next(after uint64) (sequence uint64, hash string, err error) {
	entries, err := read(after, 1)
	if err != nil || len(entries) == 0 {
		return 0, "", err
	}
	var r audit.Record
	err = json.Unmarshal(entries[0].Record, &r)
	return r.Sequence, entries[0].Hash, err
}

// visit calls f for each record after a sequence number. It ends with the first short page, because a busy store has no empty one.
func (read auditReader) visit(after uint64, f func(audit.Record)) error {
	const pageSize = 1000
	for {
		entries, err := read(after, pageSize)
		if err != nil {
			return err
		}
		for _, e := range entries {
			var r audit.Record
			if err := json.Unmarshal(e.Record, &r); err != nil {
				return fmt.Errorf("audit record: %w", err)
			}
			after = r.Sequence
			f(r)
		}
		if len(entries) < pageSize {
			return nil
		}
	}
}

// findLostChanges returns the changes in a node's audit log after the last record whose change the store has too.
func findLostChanges(node, store auditReader) ([]audit.Record, error) {
	common, err := findLastCommon(node, store)
	if err != nil {
		return nil, err
	}
	last := common
	err = store.visit(common, func(r audit.Record) { // a restore can keep the records of the changes that it reverts
		restored, err := strconv.ParseUint(r.Parameters[audit.RestoredSequence], 10, 64)
		if err == nil && r.Action == "Restore" {
			last = min(last, restored)
		}
	})
	if err != nil {
		return nil, err
	}
	lost := []audit.Record{}
	err = node.visit(last, func(r audit.Record) {
		if r.Changes() {
			lost = append(lost, r)
		}
	})
	return lost, err
}

// findLastCommon returns the sequence number of the last record that two logs share. Each hash covers all earlier records, so
// the shared records are a prefix, whose end an exponential search finds.
func findLastCommon(node, store auditReader) (uint64, error) {
	var failed error
	isShared := func(sequence uint64) bool {
		_, own, nodeErr := node.next(sequence - 1)
		_, stored, storeErr := store.next(sequence - 1)
		failed = errors.Join(failed, nodeErr, storeErr)
		return failed == nil && own != "" && own == stored
	}
	nodeFirst, _, nodeErr := node.next(0)
	storeFirst, _, storeErr := store.next(0)
	if err := errors.Join(nodeErr, storeErr); err != nil {
		return 0, err
	}
	last := max(nodeFirst, storeFirst, 1)
	if !isShared(last) && failed == nil {
		return 0, withHint(errors.New("the audit logs of the node and the store have no record in common"),
			"The node belongs to another store, or the common records have expired. Compare the node's audit log with the time in `doorward status`.")
	}
	for step := uint64(1); step > 0 && failed == nil; {
		if isShared(last + step) {
			last, step = last+step, step*2
		} else {
			step /= 2
		}
	}
	return last, failed
}
