package outagetest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/sidecar/replica"
)

const (
	day       = 24 * time.Hour
	allowsAll = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`
)

// The credentials of each user.
const (
	password = iota
	accessKey
	serviceAccount
	narrowServiceAccount
	ownSession
	roleSession
	tokenSession
	federatedSession
	kinds
)

var role = iam.Role{
	Account: iam.FirstAccount, Name: "worker", Path: "/", ID: "AROAWORKER", MaxSession: 3600, Trust: "{}",
	Inline: []iam.InlinePolicy{{Name: "all", Document: allowsAll}},
}

// staff are the users of a site.
type staff struct {
	*site
	users   [][kinds]sigv4.Credentials
	revoked []sigv4.Credentials
	secrets int
}

func userOf(n int) iam.User {
	return iam.User{
		Account: iam.FirstAccount, Name: fmt.Sprint("user-", n), Path: "/", ID: iam.UniqueID(fmt.Sprint("AIDA", n)), Status: iam.Active, Inline: role.Inline,
	}
}

// issue replaces a user's credential of one kind, and returns the command that creates the new one.
func (s *staff) issue(n, kind int) iam.Command {
	user := userOf(n)
	id := iam.AccessKeyID(fmt.Sprintf("AKIA%016d", s.secrets))
	switch {
	case kind == password:
		id = iam.AccessKeyID(user.Name)
	case kind >= ownSession:
		id = "ASIA" + id[4:]
	}
	key := iam.AccessKey{ID: id, Secret: s.newSecret(n, kind, id), Status: iam.Active, Created: iam.At(s.now())}
	account := iam.ServiceAccount{Account: user.Account, Parent: user.Name}
	session := iam.Session{Key: id, Secret: key.Secret, Parent: user.Ref(), ParentID: user.ID, Name: "job", Issued: key.Created, Expires: iam.At(s.now().Add(6 * day))}
	switch kind {
	case password:
		return iam.CreateUser{User: user, Password: &key}
	case accessKey:
		key.Owner = user.Ref()
		return iam.CreateAccessKey{Key: key}
	case narrowServiceAccount:
		account.Policy = allowsAll
		fallthrough
	case serviceAccount:
		return iam.CreateServiceAccount{ServiceAccount: account, Key: key}
	case ownSession:
		session.Kind = iam.SessionSelf
	case roleSession:
		session.Kind, session.Parent, session.ParentID = iam.SessionRole, role.Ref(), role.ID
	case tokenSession:
		session.Kind = iam.SessionToken
	case federatedSession:
		session.Kind, session.Policies = iam.SessionFederated, []string{allowsAll}
	}
	s.users[n][kind].Token = s.node.SealToken(id, s.node.View().Index(), session.Expires)
	return iam.CreateSession{Session: session}
}

func (s *staff) newSecret(n, kind int, id iam.AccessKeyID) iam.Sealed {
	if former := s.users[n][kind]; former.AccessKeyID != "" {
		s.revoked = append(s.revoked, former)
	}
	s.secrets++
	s.users[n][kind] = sigv4.Credentials{AccessKeyID: id, Secret: fmt.Sprintf("%040d", s.secrets)}
	sealed, err := s.node.SealSecret(id, []byte(s.users[n][kind].Secret))
	must(s.t, err)
	return sealed
}

func (s *staff) issueAll(first, end int) {
	for kind := first; kind < end; kind++ {
		var commands []iam.Command
		for n := range s.users {
			commands = append(commands, s.issue(n, kind))
		}
		s.commit(commands...)
	}
}

// administer edits, replaces, disables and revokes credentials of one user in 16. The number of valid credentials stays the same.
func (s *staff) administer(night int) {
	for n := night; n < len(s.users); n += 16 {
		user, old := userOf(n), s.users[n]
		edited, _ := s.node.View().AccessKey(old[serviceAccount].AccessKeyID)
		disabled, _ := s.node.View().AccessKey(old[narrowServiceAccount].AccessKeyID)
		s.commit(
			iam.RecordLastUsed{Uses: []iam.Use{{Key: edited.ID, Time: iam.At(s.now())}, {Key: old[password].AccessKeyID, Time: iam.At(s.now())}}},
			iam.UpdateServiceAccount{ServiceAccount: edited.Owner, SetExpires: true, Expires: iam.At(s.now().Add(100 * day))},
			iam.UpdateAccessKey{Owner: user.Ref(), Key: old[password].AccessKeyID, Secret: s.newSecret(n, password, old[password].AccessKeyID)},
			iam.UpdateServiceAccount{ServiceAccount: disabled.Owner, Status: iam.Inactive}, s.issue(n, narrowServiceAccount),
			iam.DeleteAccessKey{Owner: user.Ref(), Key: old[accessKey].AccessKeyID}, s.issue(n, accessKey),
		)
	}
}

// awaitKeys waits until the gateway has tomorrow's signing keys. It makes the gateway fetch none.
func (s *staff) awaitKeys(h *host) {
	must(s.t, h.sidecar.Wait(s.t.Context(), s.node.View().Index()))
	tomorrow := sigv4.Scope{Date: s.now().UTC().Add(day).Format("20060102"), Region: regions[2], Service: sigv4.S3}
	for _, user := range s.users {
		for _, c := range user {
			wait.Until(s.t, "the gateway has tomorrow's key of "+string(c.AccessKeyID), func() bool {
				_, err := h.sidecar.SigningKey(replica.Impatient, c.AccessKeyID, c.Token, tomorrow, 0)
				return err == nil
			})
		}
	}
}

// countStatuses downloads an object with each credential in each region.
func countStatuses(h *host, all []sigv4.Credentials) map[int]int {
	counts := map[int]int{}
	for _, c := range all {
		for _, region := range regions {
			counts[h.status(c, region, "GET", "/bucket/object")]++
		}
	}
	return counts
}

func TestEveryCredentialWorksInAnOutageAfterAWeek(t *testing.T) {
	t.Parallel()
	s := &staff{site: newSite(t)}
	h := s.newHost()
	if !tier.IsSelected(t, tier.Fleet) {
		h.keys = 512
	}
	s.users = make([][kinds]sigv4.Credentials, h.keys/kinds)
	s.advance(time.Until(time.Now().Truncate(day).Add(day + day/2))) // noon
	s.commit(iam.PutSettings{Settings: iam.Settings{MaxStaleness: uint32(3 * day / time.Second)}}, iam.CreateRole{Role: role})
	s.issueAll(password, narrowServiceAccount) // these come with a snapshot
	h.start()
	s.issueAll(narrowServiceAccount, kinds)
	for night := range 7 {
		switch night {
		case 1: // the gateway misses midnight
			must(t, h.stop())
			s.advance(day)
			h.start()
		case 3, 6: // the node misses it
			s.stopNode()
			s.advance(day)
			s.restartNode()
		case 5: // the sessions expire
			s.advance(day)
			s.issueAll(ownSession, kinds)
		default:
			s.advance(day)
		}
		s.administer(night) // while the keys of the next day are being sent
		s.awaitKeys(h)
	}
	s.commit(iam.RevokeSessions{Key: s.users[0][roleSession].AccessKeyID}, s.issue(0, roleSession))
	s.awaitKeys(h)
	s.stopNode()

	var valid []sigv4.Credentials
	for _, user := range s.users {
		valid = append(valid, user[:]...)
	}
	check := func(when string) {
		if got := countStatuses(h, valid); got[http.StatusOK] != h.keys*len(regions) {
			t.Errorf("%s, valid credentials get %v", when, got)
		}
		if got := countStatusesAtOnce(h, s.revoked); got[http.StatusOK] > 0 || len(got) == 0 {
			t.Errorf("%s, revoked credentials get %v", when, got)
		}
		if got := h.status(s.root, regions[0], "GET", "/bucket/object"); got != http.StatusServiceUnavailable {
			t.Errorf("%s, the root key gets %d", when, got)
		}
	}
	check("today")
	h.restart()
	s.advance(day)
	check("tomorrow, after a restart")
	s.advance(day)
	if got := countStatuses(h, valid[:kinds]); got[http.StatusServiceUnavailable] != kinds*len(regions) {
		t.Errorf("the gateway has keys for a later day than tomorrow: %v", got)
	}
	saved, err := os.Stat(filepath.Join(h.state, "snapshot"))
	must(t, err)
	t.Logf("%d valid and %d revoked credentials; the saved state has %d KiB", len(valid), len(s.revoked), saved.Size()>>10)
}

// countStatusesAtOnce is for rejections, each of which waits for an attempt to reach the store.
func countStatusesAtOnce(h *host, all []sigv4.Credentials) map[int]int {
	parts := slices.Collect(slices.Chunk(all, 1+len(all)/1000))
	results, counts := make(chan map[int]int), map[int]int{}
	for _, part := range parts {
		go func() { results <- countStatuses(h, part) }()
	}
	for range parts {
		for status, n := range <-results {
			counts[status] += n
		}
	}
	return counts
}
