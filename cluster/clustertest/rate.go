package clustertest

import "time"

// Megabit is 1 Mbit/s in bytes per second.
const Megabit = 125_000

// packetSize is how many bytes a connection sends over a slow link before the next connection has its turn.
const packetSize = 1500

// link connects one host with all others. Its connections share the rate of each direction equally, as with TCP.
type link struct {
	rate    int       // in bytes per second
	in, out time.Time // until when each direction is busy
}

// LimitRate puts a host behind a link that carries rate bytes per second each way, until [Network.Heal].
func (n *Network) LimitRate(host string, rate int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.slow[host] = &link{rate: rate}
}

// transmit queues the next packet of size waiting bytes. It returns the size of the packet, and when it arrives.
func (n *Network) transmit(from, to string, size int) (sent int, due time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	due = time.Now()
	occupy := func(busy *time.Time, rate int) {
		size = min(size, packetSize)
		due = due.Add(max(0, busy.Sub(due)) + time.Duration(size)*time.Second/time.Duration(rate))
		*busy = due
	}
	if l := n.slow[from]; l != nil {
		occupy(&l.out, l.rate)
	}
	if l := n.slow[to]; l != nil {
		occupy(&l.in, l.rate)
	}
	return size, due
}
