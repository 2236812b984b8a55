package protocol

import "strings"

// Provenance is a packed [Credential]. A sidecar packs it once for each access key, and only a proxy that logs a request unpacks it.
type Provenance string

// Credential describes where an access key comes from. Empty fields are unknown, or do not apply.
type Credential struct {
	PrincipalID string // the unique ID of the user or role; the account number of a root user
	// Origin and OriginID are the ARN and unique ID of the principal that started a chain of sessions, or of the SSO user who owns a key.
	Origin, OriginID string
	// Issuers are the access keys and sessions through which the credential was issued, the oldest first and separated by spaces.
	Issuers string
	// In a result, Account, Principal and AccessKey are set only for a credential that exists and was rejected, for example because it
	// is disabled. The request has only claimed that access key. Of an expired or revoked session, only AccessKey may be known.
	Account, Principal, AccessKey string
	// SourceIdentity is the value of aws:SourceIdentity.
	SourceIdentity string
}

// UnknownIssuers begins [Credential.Issuers] if the list is incomplete.
const UnknownIssuers = "..."

// Pack returns the packed form. No field may contain a line break.
func (c *Credential) Pack() Provenance {
	fields := []string{c.PrincipalID, c.Origin, c.OriginID, c.Issuers, c.Account, c.Principal, c.AccessKey, c.SourceIdentity}
	for len(fields) > 0 && fields[len(fields)-1] == "" {
		fields = fields[:len(fields)-1]
	}
	return Provenance(strings.Join(fields, "\n"))
}

// Unpack returns the fields, without allocating. It ignores fields that a later release has appended.
func (p Provenance) Unpack() (c Credential) {
	rest := string(p)
	for _, field := range [...]*string{&c.PrincipalID, &c.Origin, &c.OriginID, &c.Issuers, &c.Account, &c.Principal, &c.AccessKey, &c.SourceIdentity} {
		end := strings.IndexByte(rest, '\n')
		if end < 0 {
			*field = rest
			break
		}
		*field, rest = rest[:end], rest[end+1:]
	}
	return c
}
