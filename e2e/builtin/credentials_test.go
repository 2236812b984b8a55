package builtin

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// hiddenBucket is named only by the policy that narrows a credential.
const hiddenBucket = "hidden-bucket"

// credentialKind has the commands that issue and end a kind of credential. USER and KEY are placeholders.
type credentialKind struct {
	name            string
	shown           string // the kind as the tools name it
	issue           string // run by the user; empty for the user's own key
	session         string // run with that credential
	disable, revoke string
}

var credentialKinds = []credentialKind{
	{"key", "access key", "", "", "access-key disable USER KEY", "access-key delete USER KEY"},
	{"service", "service account", "service-account create", "", "service-account disable KEY", "service-account delete KEY"},
	{"session", "session", "", "sts assume-role", "", "session revoke KEY"},
	{"servicesession", "session", "service-account create", "sts assume-role", "service-account disable KEY", "session revoke KEY"},
	{"role", "session", "", "sts assume-role --role uploader", "", "session revoke KEY"},
}

// credentialStates has the states, with what the tools can call each. The store soon deletes a session that has ended.
var credentialStates = map[string][]string{
	"working":      {"active"},
	"narrowed":     {"active"},
	"expired":      {"expired", "deleted"},
	"disabled":     {"disabled", "deleted"},
	"userdisabled": {"user disabled", "deleted"},
	"revoked":      {"deleted"},
}

// tenant is an account with its administrator and a bucket.
type tenant struct {
	admin      terminal
	bucket     string
	isOperator bool
}

// subject is a credential in one state.
type subject struct {
	credentialKind
	state, user   string
	home, other   tenant
	owner, signer terminal
}

// TestToolsAgreeWithTheGateway crosses each kind of credential with each state and viewer.
func TestToolsAgreeWithTheGateway(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	admin := startTrial(t)
	tenants := []tenant{{admin, "first", true}, {admin.issue(t, "account create physics"), "second", false}}
	var subjects []*subject
	for n, home := range tenants {
		home.prepare(t)
		for _, kind := range credentialKinds[:len(credentialKinds)-3*n] { // the second account has a smaller buffer of denials
			for state := range credentialStates {
				s := &subject{credentialKind: kind, state: state, user: fmt.Sprint(kind.name, "-", state, n), home: home, other: tenants[1-n]}
				if s.isPossible() {
					subjects = append(subjects, s)
				}
			}
		}
	}
	for _, s := range subjects {
		s.enterState(t)
	}
	for _, s := range subjects {
		t.Run(s.user, func(t *testing.T) {
			wait.Until(t, "the gateway's response fits the state", func() bool {
				if _, isValid := s.signer.try("whoami"); isValid != s.isValid() {
					return false
				}
				err := s.signer.upload(t, s.home.bucket, s.user)
				return (err == nil) == (s.state == "working") && (err != nil && strings.Contains(err.Error(), "AccessDenied")) == (s.state == "narrowed")
			})
			s.checkInsider(t, s.home.admin, false)
			if s.state != "userdisabled" {
				s.checkInsider(t, s.owner, true)
			}
			s.checkOutsider(t)
		})
	}
}

func (a tenant) prepare(t *testing.T) {
	var self struct{ Account string }
	a.admin.decode(t, "whoami", &self)
	trust := a.admin.writePolicy(t, "trust", `{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"`+self.Account+`"}}`)
	a.admin.run(t, "bucket create "+a.bucket)
	a.admin.run(t, "policy create work "+a.admin.writePolicy(t, "work", `{"Effect":"Allow","Action":["s3:*","sts:AssumeRole"],"Resource":"*"}`))
	a.admin.run(t, "role create uploader --trust "+trust)
	a.admin.run(t, "role attach uploader work")
}

// isPossible is false for a state that the kind lacks. A role's session does not depend on the user who began it.
func (s *subject) isPossible() bool {
	return !(s.state == "narrowed" && s.name == "key" || s.state == "disabled" && s.disable == "" || s.state == "userdisabled" && s.name == "role")
}

func (s *subject) isValid() bool { return s.state == "working" || s.state == "narrowed" }

func (s *subject) isNarrowed() bool { return s.state != "working" && s.name != "key" }

// enterState issues the credential, and has requests denied in both accounts before the credential ends.
func (s *subject) enterState(t *testing.T) {
	var expires, policy string
	if s.state == "expired" {
		expires = " --expires 15s" // a session expires with the key that began it
	}
	if s.isNarrowed() {
		policy = " --policy " + s.home.admin.writePolicy(t, "narrow", `{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::`+hiddenBucket+`/*"}`)
	}
	s.owner = s.home.admin.addUser(t, s.user, "--policy work")
	if s.issue == "" {
		s.signer = s.home.admin.issue(t, "access-key create "+s.user+expires)
	} else {
		s.signer = s.owner.issue(t, s.issue+expires+policy)
		policy = ""
	}
	key := s.signer.ID
	if s.session != "" {
		s.signer = s.signer.issue(t, s.session+policy)
	}
	if err := s.signer.upload(t, s.home.bucket, s.user); (err != nil) != s.isNarrowed() {
		t.Fatalf("%s: the first upload returned %v", s.user, err)
	}
	if s.signer.upload(t, s.other.bucket, s.user) == nil {
		t.Fatalf("%s can upload to another account's bucket", s.user)
	}
	switch s.state {
	case "disabled":
		s.end(t, s.disable, key)
	case "userdisabled":
		s.end(t, "user disable USER", key)
	case "revoked":
		s.end(t, s.revoke, s.signer.ID)
	}
}

func (s *subject) end(t *testing.T, line, key string) {
	by := s.home.admin
	if strings.HasPrefix(line, "service-account") {
		by = s.owner
	}
	by.run(t, strings.NewReplacer("USER", s.user, "KEY", key).Replace(line))
}

func (s *subject) listDenied(t *testing.T, viewer terminal) []v1.RefusedRequest {
	var all v1.Refused
	viewer.decode(t, "denied --limit 1000", &all)
	return slices.DeleteFunc(all.Requests, func(r v1.RefusedRequest) bool { return string(r.AccessKey) != s.signer.ID })
}

// checkInsider checks what a viewer of the credential's account reads.
func (s *subject) checkInsider(t *testing.T, viewer terminal, isOwner bool) {
	denied := s.listDenied(t, viewer)
	if (len(denied) == 0) != (isOwner && s.name == "role") { // the role owns its sessions
		t.Errorf("%s sees %d denied requests", viewer.ID, len(denied))
	}
	hasRejection := slices.ContainsFunc(denied, func(r v1.RefusedRequest) bool { return r.Action == "" })
	if hasRejection != (!s.isValid() && s.home.isOperator && !isOwner) {
		t.Errorf("%s sees a rejection of the key: %v", viewer.ID, hasRejection)
	}
	var read string
	for _, r := range denied {
		s.checkDenial(t, &r)
		read += viewer.run(t, "denied --explain "+r.ID, s.signer.ID)
	}
	explained, isExplained := viewer.try("explain --action s3:PutObject --resource " + s.home.bucket + "/x --access-key " + s.signer.ID)
	if s.isValid() && isExplained != (isOwner == (s.issue != "")) {
		t.Errorf("%s gets an explanation: %v\n%s", viewer.ID, isExplained, explained)
	}
	if isExplained && strings.Contains(explained, "ALLOW") != (s.state == "working") || strings.Contains(read, "ALLOW") {
		t.Errorf("%s reads another decision than the gateway's:\n%s%s", viewer.ID, read, explained)
	}
	read += explained + s.checkStatus(t, viewer, isOwner)
	for text, isWrong := range map[string]bool{
		"anonymous":       true,
		"does not exist":  s.state != "revoked",
		"all permissions": s.isNarrowed(),
		hiddenBucket:      s.issue != "" && !isOwner,
	} {
		if isWrong && strings.Contains(read, text) {
			t.Errorf("%s reads %q:\n%s", viewer.ID, text, read)
		}
	}
}

func (s *subject) checkDenial(t *testing.T, r *v1.RefusedRequest) {
	if r.AllowedNow || r.DeniedByOwnPolicy != (r.Action != "" && r.Bucket == s.home.bucket) {
		t.Errorf("wrong cause or result: %+v", r)
	}
	states := credentialStates[s.state]
	if s.session == "" {
		states = states[:1]
	}
	owner := "user/" + s.user
	if s.name == "role" {
		owner = "role/uploader"
	}
	switch c := r.Credential; {
	case c == nil && r.Action == "" && slices.Contains(states, "deleted"): // nothing connects the key with the account
	case c == nil || !slices.Contains(states, string(c.State)) || c.Owner != owner || c.Restricted != s.isNarrowed():
		t.Errorf("the credential is %+v in %+v", c, r)
	case c.Kind != s.shown:
		t.Errorf("the kind is %q, want %q", c.Kind, s.shown)
	}
}

// checkStatus checks the lists of long-term keys, and returns what the viewer has read.
func (s *subject) checkStatus(t *testing.T, viewer terminal, isOwner bool) (read string) {
	if s.session != "" || s.state == "revoked" {
		return ""
	}
	if s.issue != "" {
		read = viewer.run(t, "service-account list --user "+s.user, s.signer.ID)
	}
	if !isOwner {
		read += viewer.run(t, "access-key list --all", s.signer.ID)
	}
	for line := range strings.Lines(read) {
		if strings.Contains(line, s.signer.ID) && strings.Contains(line, "Active") != s.isValid() {
			t.Errorf("%s reads: %s", viewer.ID, line)
		}
	}
	if s.issue != "" {
		read += viewer.run(t, "service-account show "+s.signer.ID)
	}
	return read
}

// checkOutsider checks that the other account reads only what the requests themselves contain.
func (s *subject) checkOutsider(t *testing.T) {
	denied := s.listDenied(t, s.other.admin)
	if len(denied) == 0 {
		t.Error("the bucket's account does not see the denied request")
	}
	for _, r := range denied {
		if r.Credential != nil || r.DeniedByOwnPolicy || r.Explain != nil || r.AllowedNow {
			t.Errorf("another account reads %+v", r)
		}
		if r.Principal != "" {
			s.other.admin.run(t, "denied --limit 1000", string(r.Principal))
		}
		if read := s.other.admin.run(t, "denied --explain "+r.ID, s.signer.ID); strings.Contains(read, "does not exist in") {
			t.Errorf("another account reads: %s", read)
		}
	}
	s.other.admin.fail(t, "explain --action s3:PutObject --access-key "+s.signer.ID, "no such")
}
