package cluster

import (
	"fmt"
	"sync/atomic"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/seal"
)

// secrets is what a node knows of the secrets that its encryption keys do not open. Reading
// them all takes a while in a large store, so it is done when there is reason to.
type secrets struct {
	doubts atomic.Uint64 // how often there was reason to look
	read   atomic.Bool   // all that was committed before the node was started is in effect
	found  atomic.Pointer[finding]
}

// finding is what a look came to.
type finding struct {
	doubts uint64 // before it
	lack   *lack
}

// lack is an encryption key that a node needs and does not have.
type lack struct {
	key  string      // its id
	of   seal.Record // one of those that it has sealed
	some bool        // other secrets do open
}

// String says what is missing and what helps. Anybody may read it, so it names no record.
func (l *lack) String() string {
	if l.some {
		return fmt.Sprintf("this node lacks encryption key %s, which has encrypted some of the store's secrets; add that key as previous_encryption_key, and restart the node", l.key)
	}
	return fmt.Sprintf("the encryption key of this node cannot decrypt the store's secrets, which key %s has encrypted; configure that key and restart the node", l.key)
}

// reading is what a node says while its log may still replace what an encryption key has encrypted.
const reading = "this node is reading its log, and has not yet verified that it has all encryption keys"

// changed hears of changes that the view shows.
func (s *secrets) changed(k *keys, changes []iam.Change) {
	for i := range changes {
		if k != nil && k.seal.Missing(secretIn(&changes[i])) != "" {
			s.doubts.Add(1)
			return
		}
	}
}

// secretIn returns the secret that a change brings, nil if it brings none.
func secretIn(c *iam.Change) iam.Sealed {
	switch {
	case c.AccessKey != nil:
		return c.AccessKey.Secret
	case c.Session != nil:
		return c.Session.Secret
	case c.Authority != nil:
		return c.Authority.Key
	case c.Provider != nil && c.Provider.SignIn != nil:
		return c.Provider.SignIn.Secret
	}
	return nil
}

// lacking returns the encryption key that the node lacks, nil if it opens all secrets. A node
// without it replicates and votes, but verifies no signature of those whose secrets it
// has sealed. While the log is replayed that may be a key which is needed no longer.
func (n *selfCheck) lacking() *lack {
	if f := n.secrets.found.Load(); f != nil && f.doubts == n.secrets.doubts.Load() {
		return f.lack
	}
	return n.look()
}

// look reads all secrets, or as many as it takes to know what is lacking.
func (n *selfCheck) look() *lack {
	k := n.keys.Load()
	if k == nil {
		return nil
	}
	f := &finding{doubts: n.secrets.doubts.Load()} // before the view, which may be newer
	f.lack = k.lacking(n.View())
	n.secrets.found.Store(f)
	return f.lack
}

// lacking returns a key that has sealed secrets of a view and is not among k, nil if there is none.
func (k *keys) lacking(v *state.View) (l *lack) {
	opens := false
	for s := range k.secrets(v) {
		missing := k.seal.Missing(s.sealed)
		if missing == "" {
			opens = true
		} else if l == nil {
			l = &lack{key: missing, of: s.of}
		}
		if opens && l != nil {
			l.some = true
			break
		}
	}
	return l
}

// sealedWith returns the id of the encryption key of a secret in a view, empty if there is none.
func sealedWith(cluster string, v *state.View) string {
	for s := range (&keys{cluster: cluster}).secrets(v) {
		return seal.KeyOf(s.sealed)
	}
	return ""
}

// fit returns an error if k opens none of the secrets of a view.
func (k *keys) fit(v *state.View) error {
	if l := k.lacking(v); l != nil && !l.some {
		return fmt.Errorf("%w: they were encrypted with key %s", ErrEncryptionKey, l.key)
	}
	return nil
}
