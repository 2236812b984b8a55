package config

import (
	"errors"
	"fmt"
	"regexp"
)

// The values of the setting peer.vote.
const (
	VoteAuto  = "auto"
	VoteNever = "never"
)

func (s *Server) validateSite() error {
	switch p := &s.Peer; {
	case p.Vote != "" && p.Vote != VoteAuto && p.Vote != VoteNever:
		return fmt.Errorf("peer.vote is %q: want %s or %s", p.Vote, VoteAuto, VoteNever)
	case p.Vote == VoteNever && p.Listen == "":
		return errors.New("peer.vote is never, but peer.listen is empty, so this node is standalone and must vote: set peer.listen, such as :8471")
	case p.LeaderSite != "" && s.Site == "":
		return errors.New("peer.leader_site is set, but site is empty: set it to the site of this node")
	}
	return errors.Join(validateSite("site", s.Site), validateSite("peer.leader_site", s.Peer.LeaderSite))
}

// siteName allows no uppercase letters, so that a difference in case cannot create a second site.
var siteName = regexp.MustCompile(`^[a-z0-9._-]{0,63}$`)

func validateSite(setting, site string) error {
	if !siteName.MatchString(site) {
		return fmt.Errorf("%s is %q: want up to 63 lower-case letters, digits, dots, dashes and underscores, such as berlin", setting, site)
	}
	return nil
}
