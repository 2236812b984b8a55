package takeover

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/doorward/doorward/cluster/lineage"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/raft"
)

const (
	orderFile = "order.json"

	// successorTime is how long a node waits for the store that it is to join. Then it stays what it is.
	successorTime = 5 * time.Minute
	// askTime is how long a node has to say who it is.
	askTime = time.Second
	// orderPause lies between two attempts to find that store.
	orderPause = 200 * time.Millisecond
)

// Order is a [peer.Order] as its file has it.
type Order struct {
	Recover bool     `json:"recover,omitempty"`
	Join    []string `json:"join,omitempty"`

	Dropped []string `json:"dropped,omitempty"` // addresses of the other members, if it recovers
	Until   iam.Time `json:"until,omitempty"`   // and the time of its newest entry

	Node  string   `json:"node"`            // id of the node that got it
	Began iam.Time `json:"began,omitempty"` // its history; it joins only a later one
	Aside string   `json:"aside,omitempty"` // folder in the data directory that gets the files of that history
}

// Obey takes an order, unless the store of this node works.
func (n *Agent) Obey(o peer.Order) error {
	leader, _ := n.Log.Leader()
	switch {
	case o.Recover == (len(o.Join) > 0):
		return errors.New("an order is either to recover or to join")
	case len(n.Log.Status().Members) == 0:
		return fmt.Errorf("node %s is no member of a store", n.Log.ID())
	case o.Recover && n.Past.Former() != "":
		return errors.New(n.Past.Former())
	case leader != "" && n.Past.Former() == "":
		return fmt.Errorf("node %s follows the leader %s", n.Log.ID(), leader)
	}
	for { // the newest order counts
		select {
		case n.given <- o:
			return nil
		case <-n.given:
		}
	}
}

// Run works until ctx is done or the node is to stop. It ends what was begun before the node was opened, and writes the next order down.
func (n *Agent) Run(ctx context.Context) error {
	if err := n.finishJoin(ctx); err != nil {
		return err
	}
	var waiting peer.Order // for a store that is not there yet
	var since time.Time
	for {
		var again <-chan time.Time
		if len(waiting.Join) > 0 {
			again = time.After(orderPause)
		}
		select {
		case waiting = <-n.given:
			since = time.Now()
		case <-again:
		case <-ctx.Done():
			return ctx.Err()
		}
		var err error
		switch {
		case waiting.Recover || n.succeeded(ctx, waiting.Join):
			if err = n.writeOrder(waiting); err == nil {
				close(n.reopen)
				return nil
			}
		case time.Since(since) < successorTime:
			continue
		default:
			err = fmt.Errorf("no store has taken the place of this one at %s", strings.Join(waiting.Join, ", "))
		}
		n.Logger.Error("this node cannot take part in a takeover", "error", err)
		waiting = peer.Order{}
	}
}

// succeeded reports whether another store has taken the place of this one. Its nodes say so when they are greeted.
func (n *Agent) succeeded(ctx context.Context, addresses []string) bool {
	if n.Past.Former() == "" {
		n.meetAll(ctx, addresses)
	}
	return n.Past.Former() != ""
}

// meetAll returns the cards of the other nodes that answer at some addresses, by address.
func (n *Agent) meetAll(ctx context.Context, addresses []string) map[string]peer.Card {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	cards := make(map[string]peer.Card)
	var mu sync.Mutex
	var asked sync.WaitGroup
	for _, address := range addresses {
		if address == n.Address {
			continue
		}
		asked.Go(func() { // ends after askTime
			if card, err := n.Pool.Meet(ctx, address); err == nil {
				mu.Lock()
				defer mu.Unlock()
				cards[address] = card
			}
		})
	}
	asked.Wait()
	return cards
}

func (n *Agent) writeOrder(o peer.Order) error {
	written := Order{Recover: o.Recover, Join: o.Join, Node: n.Log.ID()}
	var err error
	if o.Recover {
		written.Dropped = slices.DeleteFunc(n.knownAddresses(), func(address string) bool { return address == n.Address })
		written.Until, err = n.Node.Newest()
	} else {
		written.Join = slices.Compact(slices.Sorted(slices.Values(slices.Concat(o.Join, n.Past.Later()))))
		written.Began, written.Aside = n.Past.Get().Began, "former-"+n.Now().UTC().Format("20060102-150405")
		err = n.Node.PrepareJoin()
	}
	if err == nil { // a store that is recovered revokes the certificates of all other nodes
		err = n.Node.Certify()
	}
	if err != nil {
		return err
	}
	text, err := json.Marshal(written)
	if err != nil {
		return err
	}
	return durable.Write(filepath.Join(n.Dir, orderFile), append(text, '\n'))
}

// CarryOut does what the order in a data directory says, as far as that is possible without other nodes. It returns the order, nil if
// there is none. Records are the folders there that are set aside with the log, and begin makes it the only member.
func CarryOut(dir string, records []string, begin func() error) (*Order, error) {
	path := filepath.Join(dir, orderFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("takeover: %w", err)
	}
	var o Order
	if err := json.Unmarshal(text, &o); err != nil || o.Node == "" || !o.Recover && (len(o.Join) == 0 || !filepath.IsLocal(o.Aside)) {
		return nil, fmt.Errorf("takeover: %s is damaged; remove it, start the node, and run doorward cluster takeover or rejoin again", path)
	}
	if !o.Recover {
		return &o, raft.SetAside(dir, o.Node, o.Aside, slices.Concat(records, []string{lineage.File}))
	}
	if err := begin(); err != nil {
		return nil, err
	}
	return &o, durable.Remove(path) // or a later start would recover a store that has members
}

// finishJoin returns once the node is a member of the store that it was ordered to join.
func (n *Agent) finishJoin(ctx context.Context) error {
	o := n.rejoining.Load()
	if o == nil {
		return nil
	}
	select {
	case <-n.Log.Running():
	case <-ctx.Done():
		return ctx.Err()
	}
	n.Logger.Info("joining the store that has taken over", "addresses", o.Join, "former_data", filepath.Join(n.Dir, o.Aside))
	for told := ""; len(n.Log.Status().Members) == 0; {
		if err := n.joinLater(ctx, o); err != nil && ctx.Err() == nil && err.Error() != told {
			told = err.Error()
			n.Node.SetJoining(told)
			n.Logger.Warn("cannot join yet, trying again", "addresses", o.Join, "reason", told)
		}
		select {
		case <-time.After(orderPause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	n.rejoining.Store(nil)
	if err := durable.Remove(filepath.Join(n.Dir, orderFile)); err != nil {
		n.Logger.Warn("routine task failed", "error", err)
	}
	return nil
}

// joinLater joins at a node with a later history. Others of the former store may still run at the same addresses.
func (n *Agent) joinLater(ctx context.Context, o *Order) error {
	for address, card := range n.meetAll(ctx, slices.Concat(o.Join, n.Peers)) {
		if card.Began > o.Began {
			ctx, cancel := context.WithTimeout(ctx, n.Timeout)
			defer cancel()
			return n.Node.Join(ctx, []string{address})
		}
	}
	return fmt.Errorf("the store that has taken over answers at none of %s", strings.Join(o.Join, ", "))
}
