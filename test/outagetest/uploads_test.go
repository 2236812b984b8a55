package outagetest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// uploader is a user of a tenant, with one credential of each kind that uploads.
type uploader struct {
	*pausingSite
	iam.User
	password, key, serviceAccount sigv4.Credentials
	session, chained              sigv4.Credentials // key has issued session, which has issued chained
}

const uploadBucket = "uploads"

var uploadRole = iam.Role{Account: tenantID, Name: "worker", Path: "/", ID: "AROATENANT", MaxSession: 3600, Trust: "{}", Inline: role.Inline}

// newUploader returns a user whose grant, key and sessions expire after ten minutes.
func newUploader(t *testing.T) *uploader {
	u := &uploader{pausingSite: newPausingSite(newServedSite(t))}
	u.User = iam.User{Account: tenantID, Name: "ann", Path: "/", ID: "AIDAANN", Status: iam.Active}
	grant := iam.Policy{Account: tenantID, Name: "all", Path: "/", ID: "ANPAALL", Versions: []iam.PolicyVersion{{Document: allowsAll}}}
	expires := iam.At(u.now().Add(10 * time.Minute))
	password, key, serviceAccount := u.newKey(&u.password, "ann"), u.newKey(&u.key, "AKIAANN"), u.newKey(&u.serviceAccount, "AKIASERVICE")
	key.Owner, key.Expires = u.Ref(), expires
	u.apply(createTenant())
	u.apply(
		iam.CreateUser{User: u.User, Password: &password}, iam.CreateAccessKey{Key: key}, iam.CreateRole{Role: uploadRole},
		iam.CreateServiceAccount{ServiceAccount: iam.ServiceAccount{Account: tenantID, Parent: u.Name}, Key: serviceAccount},
		iam.CreatePolicy{Policy: grant}, iam.AttachPolicy{To: u.Ref(), Policy: grant.ARN(), SetExpires: true, Expires: expires},
		iam.PutBucket{Bucket: iam.Bucket{Name: uploadBucket, Account: tenantID}},
	)
	u.changeKeys(iam.Inactive, false, "") // an earlier revocation does not count
	u.changeKeys(iam.Active, false, "")
	u.issueSession(&u.session, "ASIAFIRST", expires, u.key)
	u.issueSession(&u.chained, "ASIASECOND", expires, u.key, u.session)
	return u
}

func (u *uploader) seal(id iam.AccessKeyID, secret string) iam.Sealed {
	sealed, err := u.node.SealSecret(id, []byte(secret))
	must(u.t, err)
	return sealed
}

func (u *uploader) newKey(c *sigv4.Credentials, id iam.AccessKeyID) iam.AccessKey {
	*c = sigv4.Credentials{AccessKeyID: id, Secret: "the secret of " + string(id)}
	return iam.AccessKey{ID: id, Secret: u.seal(id, c.Secret), Status: iam.Active, Created: iam.At(u.now())}
}

func (u *uploader) issueSession(c *sigv4.Credentials, id iam.AccessKeyID, expires iam.Time, issuers ...sigv4.Credentials) {
	key := u.newKey(c, id)
	first, _ := u.node.View().AccessKey(issuers[0].AccessKeyID)
	session := iam.Session{
		Key: id, Secret: key.Secret, Kind: iam.SessionRole, Parent: uploadRole.Ref(), ParentID: uploadRole.ID, Name: "job", Issued: key.Created, Expires: expires,
		Ancestry: &iam.Ancestry{}, Origin: &iam.Origin{ARN: u.ARN(), ID: u.ID}, SecretIndex: first.SecretIndex,
	}
	for _, issuer := range issuers {
		session.Issuer = issuer.AccessKeyID
		session.Ancestry.Issuers = append(session.Ancestry.Issuers, iam.Issuer{Account: tenantID, Key: issuer.AccessKeyID, At: key.Created})
	}
	u.apply(iam.CreateSession{Session: session})
	c.Token = u.node.SealToken(id, u.node.View().Index(), expires)
}

// expireAll passes the expiration of everything, including signatures, and deletes the sessions.
func (u *uploader) expireAll() {
	u.advance(20 * time.Minute)
	u.apply(iam.ExpireSessions{Cutoff: iam.At(u.now()), Max: 100})
	if _, exists := u.node.View().Session(u.session.AccessKeyID); exists {
		u.t.Fatal("the session still exists")
	}
}

func (u *uploader) rename(name string) {
	u.apply(iam.UpdateUser{User: u.Ref(), NewName: name, Password: u.seal(iam.AccessKeyID(name), u.password.Secret)})
	u.Name = name
}

// changeKeys changes each long-term key, one after the other.
func (u *uploader) changeKeys(status iam.Status, quarantine bool, newSecret string) {
	for _, id := range []iam.AccessKeyID{iam.AccessKeyID(u.Name), u.key.AccessKeyID, u.serviceAccount.AccessKeyID} {
		var secret iam.Sealed
		if newSecret != "" {
			secret = u.seal(id, newSecret)
		}
		if key, _ := u.node.View().AccessKey(id); key.Owner.Kind == iam.KindServiceAccount {
			u.apply(iam.UpdateServiceAccount{ServiceAccount: key.Owner, Status: status, Quarantine: quarantine, Secret: secret})
		} else {
			u.apply(iam.UpdateAccessKey{Owner: key.Owner, Key: id, Status: status, Quarantine: quarantine, Secret: secret})
		}
	}
}

func (u *uploader) setAccountStatus(status iam.Status) {
	account, _ := u.node.View().Account(tenantID)
	changed := *account
	changed.Status = status
	u.apply(iam.UpdateAccount{Account: changed})
}

// restartSidecar restarts the separate sidecar, without opening its socket.
func (u *uploader) restartSidecar() {
	must(u.t, u.socket.Stop())
	u.restart()
}

// pauseUploads starts a buffered, a streamed and a presigned upload with each credential at each front.
func (u *uploader) pauseUploads() (all []*pausedRequest) {
	for _, as := range []sigv4.Credentials{u.password, u.key, u.serviceAccount, u.session, u.chained} {
		for _, f := range u.fronts {
			for _, size := range []int{100, 40000} {
				v := sample{Method: "PUT", Target: "/" + uploadBucket + "/k", Body: strings.Repeat("x", size)}
				r, body := u.build(f, v, as, lastByte)
				all = append(all, u.pause(f, r, body, lastByte, true))
				r, body = u.build(f, v, sigv4.Credentials{}, lastByte)
				must(u.t, sigv4.Presign(r, as, regions[0], sigv4.S3, 300, iam.At(u.now())))
				all = append(all, u.pause(f, r, body, lastByte, true))
				for _, r := range all[len(all)-2:] {
					r.name = string(as.AccessKeyID) + " at the " + f.name
				}
			}
		}
	}
	return all
}

func TestHonestUploadsFinish(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(*uploader){
		"everything expires": (*uploader).expireAll,
		"the secrets are replaced": func(u *uploader) {
			u.expireAll() // a new secret would revoke the sessions
			u.changeKeys(0, false, "another secret")
		},
		"a policy denies everything": func(u *uploader) {
			deny := iam.InlinePolicy{Name: "deny", Document: strings.Replace(allowsAll, "Allow", "Deny", 1)}
			u.apply(iam.PutInlinePolicy{On: u.Ref(), Policy: deny}, iam.PutInlinePolicy{On: uploadRole.Ref(), Policy: deny})
		},
		"the user is renamed twice": func(u *uploader) {
			u.rename("anne")
			u.rename("anna")
		},
		"the store is down": func(u *uploader) { u.stopNode() },
		"the sidecar restarts while the store is down": func(u *uploader) {
			u.stopNode()
			u.restartSidecar()
			u.openSocket()
		},
		"the sidecar is restarting when the uploads end": func(u *uploader) {
			u.restartSidecar()
			opened := make(chan struct{})
			u.t.Cleanup(func() { <-opened })
			time.AfterFunc(3*slowRequest, func() {
				defer close(opened)
				u.openSocket()
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			u := newUploader(t)
			all := u.pauseUploads()
			meanwhile(u)
			finish(all...)
			for _, r := range all {
				if r.status != http.StatusOK || !r.isApplied.Load() {
					t.Errorf("%s: status %d, stored: %t", r.name, r.status, r.isApplied.Load())
				}
			}
		})
	}
}

func TestRevokedUploadsAreNotStored(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		meanwhile func(*uploader)
		only      string // the prefix of the access keys whose uploads end
	}{
		"the keys get new secrets after a quarantine that finds no session": {meanwhile: func(u *uploader) {
			u.expireAll()
			u.changeKeys(0, true, "")
			u.changeKeys(0, false, "another secret")
		}},
		"the keys are disabled and enabled after a rename": {meanwhile: func(u *uploader) {
			u.expireAll()
			u.rename("anne")
			u.changeKeys(iam.Inactive, false, "")
			u.changeKeys(iam.Active, false, "")
		}},
		"the user is disabled and enabled": {meanwhile: func(u *uploader) {
			u.apply(iam.UpdateUser{User: u.Ref(), Status: iam.Inactive})
			u.apply(iam.UpdateUser{User: u.Ref(), Status: iam.Active})
		}},
		"the account is disabled and enabled": {meanwhile: func(u *uploader) {
			u.setAccountStatus(iam.Inactive)
			u.setAccountStatus(iam.Active)
		}},
		"the user is deleted": {meanwhile: func(u *uploader) {
			u.expireAll()
			u.apply(iam.DeleteUser{User: u.Ref(), Cascade: true})
		}},
		"the sessions are revoked, and would have expired": {only: "ASIA", meanwhile: func(u *uploader) {
			u.apply(iam.RevokeSessions{Key: u.session.AccessKeyID}, iam.RevokeSessions{Key: u.chained.AccessKeyID})
			u.expireAll()
		}},
		"a key is deleted, which leaves its sessions valid": {only: "AKIAANN", meanwhile: func(u *uploader) {
			u.propose(iam.Guarded{Command: iam.DeleteAccessKey{Owner: u.Ref(), Key: u.key.AccessKeyID}, Spared: []iam.AccessKeyID{u.key.AccessKeyID}})
			must(u.t, u.sidecar.Wait(u.t.Context(), u.node.View().Index()))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			u := newUploader(t)
			all := u.pauseUploads()
			row.meanwhile(u)
			finish(all...)
			for _, r := range all {
				want := http.StatusOK
				if strings.HasPrefix(r.name, row.only) {
					want = http.StatusForbidden
				}
				if r.status != want || r.isApplied.Load() != (want == http.StatusOK) {
					t.Errorf("%s: status %d, stored: %t; want %d", r.name, r.status, r.isApplied.Load(), want)
				}
			}
		})
	}
}
