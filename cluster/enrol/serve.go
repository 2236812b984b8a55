package enrol

import (
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"net"
	"strings"
	"time"

	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/internal/health/sitewide"
)

// Grant is what a new member gets: PEM, and the id of the cluster.
type Grant struct {
	Certificate, Authorities []byte
	Cluster                  string
}

// Issuer decides who becomes a member. An error that is [ErrRefused] is told to the
// host; of others it is told that it may ask again.
type Issuer interface {
	// Enrol uses a token up for a host. Its id is wish.Enrolment, and the rest of wish is
	// what the host would like to be; an empty role is whatever the token says.
	Enrol(ctx context.Context, hash []byte, wish pki.Identity, r pki.Request) (Grant, error)
	// Renew makes a new certificate for a member.
	Renew(ctx context.Context, member pki.Identity, r pki.Request) (Grant, error)
	// Return does so for one whose certificate has expired, if the key of the request is the
	// one that the store has of that enrolment.
	Return(ctx context.Context, enrolment string, hosts []string, r pki.Request) (Grant, error)
	// ListSettings returns the site-wide settings that a member is allowed to read.
	ListSettings(ctx context.Context, member pki.Identity) ([]sitewide.Report, error)
}

// ErrRefused: the cluster does not want the host, and has said why. A new token may
// help, asking again does not.
var ErrRefused = errors.New("enrol: rejected")

const (
	// answerTime bounds one question.
	answerTime = 10 * time.Second
	// maxAtOnce bounds the questions of strangers that are worked on.
	maxAtOnce = 32
)

// Serve answers the questions on connections of l until it is closed.
func Serve(l net.Listener, issuer Issuer, log *slog.Logger) {
	busy := make(chan struct{}, maxAtOnce)
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		busy <- struct{}{}
		go func() { // ends after answerTime
			defer func() { <-busy }()
			defer conn.Close()
			if err := serve(conn, issuer); err != nil {
				log.Warn("certificate not issued", "from", conn.RemoteAddr().String(), "reason", err)
			}
		}()
	}
}

func serve(conn net.Conn, issuer Issuer) error {
	if err := conn.SetDeadline(time.Now().Add(answerTime)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), answerTime)
	defer cancel()
	var q question
	if err := readMessage(conn, &q); err != nil {
		return err
	}
	var member pki.Identity
	if c, ok := conn.(*mesh.Conn); ok {
		member = c.Peer.Identity
	}
	a, err := respond(ctx, &q, member, issuer)
	if err != nil {
		a = answer{Refusal: strings.TrimPrefix(err.Error(), ErrRefused.Error()+": "), Again: !errors.Is(err, ErrRefused)}
	}
	return errors.Join(err, writeMessage(conn, a))
}

func respond(ctx context.Context, q *question, member pki.Identity, issuer Issuer) (answer, error) {
	if q.ListsSettings && member.Name != "" {
		reports, err := issuer.ListSettings(ctx, member)
		return answer{Settings: reports}, err
	}
	grant, err := decide(ctx, q, member, issuer)
	return answer{Certificate: grant.Certificate, Authorities: grant.Authorities, Cluster: grant.Cluster}, err
}

func decide(ctx context.Context, q *question, member pki.Identity, issuer Issuer) (Grant, error) {
	r, err := pki.ParseRequest(q.Request)
	if err != nil {
		return Grant{}, errors.Join(ErrRefused, err)
	}
	switch {
	case q.Token != "":
		hash := sha256.Sum256(q.Secret)
		return issuer.Enrol(ctx, hash[:], pki.Identity{Role: q.Role, Name: q.Name, Enrolment: q.Token, Hosts: q.Hosts}, r)
	case member.Name == "" && q.Member != "":
		return issuer.Return(ctx, q.Member, q.Hosts, r)
	case member.Name == "":
		return Grant{}, errors.Join(ErrRefused, errors.New("neither a token nor a certificate was presented"))
	}
	return issuer.Renew(ctx, member, r)
}
