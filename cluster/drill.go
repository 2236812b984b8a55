package cluster

import "github.com/doorward/doorward/internal/platform"

// isolateDrill removes every way to reach other nodes or be reached by them, if the node is a drill. The data directory records
// that, so a drill stays isolated whatever settings it is started with.
func (c *Config) isolateDrill() error {
	record, err := readCluster(c.Dir)
	if platform.IsFileFailure(err) { // the caller reads the record too, and reports other errors
		return err
	}
	if err == nil && record.Drill {
		c.Drill = true
	}
	if c.Drill {
		c.Listen, c.Advertise, c.Gossip, c.Peers, c.TLS, c.OwnTLS = "", "", "", nil, nil, false
	}
	return nil
}

// IsDrill reports whether the node was restored for a drill.
func (n *store) IsDrill() bool { return n.cfg.Drill }
