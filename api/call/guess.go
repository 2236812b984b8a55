package call

import (
	"errors"
	"log/slog"
	"net/netip"
	"time"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/lockout"
)

// guesser is a source that tries passwords for a name.
type guesser struct {
	name   string
	source netip.Prefix
}

// maxWaitingGuesses is the maximum number of concurrent sign-ins of a guesser.
const maxWaitingGuesses = 256

// LimitGuesses runs an LDAP authentication, unless the caller's address is locked for the name, as it is for an access key after wrong
// signatures. The attempts of a guesser run one at a time, so that concurrent guesses count too. A success does not reset the count,
// because several users can share a name here.
func (c *Request) LimitGuesses(name string, authenticate func() error) error {
	leave, err := c.Node.guesses.enter(c.Context, guesser{name, lockout.Site(c.Peer())}, 1, maxWaitingGuesses)
	if err != nil {
		return err
	}
	defer leave()
	if until, isLocked := c.Node.Lockout.Locked(name, c.Peer(), c.Node.Now()); isLocked {
		return iam.Errorf(iam.AccessDenied, "Too many wrong passwords for this user name came from your %s. Try again after %s.",
			lockout.DescribeSite(c.Peer()), until.UTC().Format(time.RFC3339))
	}
	err = authenticate()
	if errors.Is(err, ldap.ErrRefused) && c.Node.Lockout.Wrong(name, c.Peer(), c.Node.Now()) {
		c.Node.Log.Warn("LDAP user name locked for an address after too many wrong passwords", slog.String("source", c.Peer().String()))
	}
	return err
}
