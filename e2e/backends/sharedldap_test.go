package backends

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/iam"
)

// startSharedWithLDAP starts a real directory, and a node, a gateway and a file server as separate programs. It has the bucket scratch.
func startSharedWithLDAP(t *testing.T) *sharedSite { return startSharedWith(t, slapdtest.Start(t)) }

func startSharedWith(t *testing.T, directory string, gatewayFlags ...string) *sharedSite {
	dir, socket, password := newSharedDir(t, ""), filepath.Join(shortTempDir(t), "s3.sock"), filepath.Join(t.TempDir(), "password")
	must(t, os.WriteFile(password, []byte(slapdtest.LookupPassword), 0o600))
	n := startNode(t, "--ldap-url", directory, "--ldap-lookup-dn", slapdtest.LookupDN, "--ldap-lookup-password-file", password,
		"--ldap-user-base", "ou=people,"+slapdtest.Base, "--ldap-group-base", "ou=groups,"+slapdtest.Base, "--ldap-posix-uids", "10000-19999", "--ldap-posix-gids", "100")
	key := writeKey(t, newBackendKey())
	server, err := process.Start(context.Background(), filepath.Join(t.TempDir(), "log"), nil, program(t, "doorward-s3"), "--shared", "--key-file", key, "--allow-gids", "100", socket, dir)
	must(t, err)
	t.Cleanup(func() { _ = server.Kill() })
	must(t, server.Until(t.Context(), func() error {
		_, err := os.Stat(socket)
		return err
	}))
	n.gateway, n.objects = n.startGateway(t, append(gatewayFlags, "--backend", "unix://"+socket, "--backend-key-file", key)...).endpoint, dir
	s := &sharedSite{site: n.site, t: t}
	s.shell(0, "install -d -m 1777 scratch")
	return s
}

// signInWithLDAP returns a session of the directory's user alice.
func (s *sharedSite) signInWithLDAP() endpoint {
	t := s.t
	got, err := http.PostForm(s.dev.Endpoint, url.Values{"Action": {"AssumeRoleWithLDAPIdentity"}, "Version": {"2011-06-15"}, "LDAPUsername": {"alice"}, "LDAPPassword": {"alice-secret"}})
	must(t, err)
	defer got.Body.Close()
	body, err := io.ReadAll(got.Body)
	must(t, err)
	issued := response{body: string(body)}
	return endpoint{s.gateway.url, sigv4.Credentials{AccessKeyID: iam.AccessKeyID(issued.element("AccessKeyId")), Secret: issued.element("SecretAccessKey"), Token: issued.element("SessionToken")}}
}

func TestSharedFilesBelongToLDAPUsers(t *testing.T) {
	t.Parallel()
	s := startSharedWithLDAP(t)
	s.doorward(t, s.gateway, "ldap", "attach", slapdtest.StaffDN, "readwrite")
	session := s.signInWithLDAP()
	session.do(t, object("PUT", "scratch/session", "x"))
	s.newKey(session, "service-account", "create").do(t, object("PUT", "scratch/service", "x"))
	s.wantOwner("10001:100 640", "scratch/session", "scratch/service")

	homeFolders := []string{"home-folders", "--bucket", "scratch", "--ldap-group", slapdtest.StaffDN}
	s.doorward(t, s.gateway, homeFolders...)
	s.doorward(t, s.gateway, "ldap", "check")
	said := s.doorwardSays(t, s.gateway, homeFolders...)
	s.shell(0, "cd scratch\n"+regexp.MustCompile(`(?m)^  mkdir .* # alice$`).FindString(said))
	folder := regexp.MustCompile(`ldap-[0-9a-f]+`).FindString(s.doorward(t, s.gateway, "user", "show", "alice"))
	s.wantOwner("10001:100 700", "scratch/"+folder)

	// The command that shows a user's ids also takes a name that IAM's calls reject.
	s.doorward(t, s.gateway, "ldap", "attach", slapdtest.DArcyDN, "readonly")
	got, err := http.PostForm(s.dev.Endpoint, url.Values{"Action": {"AssumeRoleWithLDAPIdentity"}, "Version": {"2011-06-15"}, "LDAPUsername": {"d'arcy"}, "LDAPPassword": {"darcy-secret"}})
	must(t, err)
	must(t, got.Body.Close())
	if shown := s.doorward(t, s.gateway, "user", "show", "d'arcy"); !strings.Contains(shown, "readonly") {
		t.Errorf("user show prints %s", shown)
	}
}
