package frontend

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// This file implements the OpenStack Keystone API that Ceph's radosgw and Swift use to authenticate
// S3 requests. They receive the caller's name and never a secret. The request is not authorized
// here; a proxy in front of the server has it authorized.

// keystoneRole is the role that servers must be configured to accept (rgw keystone accepted roles, operator_roles).
const keystoneRole = "doorward"

// How long servers may cache their service token and the identity of a request's signer.
const (
	serviceAge = time.Hour
	signerAge  = time.Minute
)

type keystoneName struct {
	ID     string        `json:"id"`
	Name   string        `json:"name"`
	Domain *keystoneName `json:"domain,omitempty"`
}

type keystoneToken struct {
	Methods []string       `json:"methods"`
	Expires string         `json:"expires_at"`
	Issued  string         `json:"issued_at"`
	User    keystoneName   `json:"user"`
	Project keystoneName   `json:"project"`
	Roles   []keystoneName `json:"roles"`
}

// writeKeystoneToken responds with a token. All callers belong to one project, which owns every bucket.
func writeKeystoneToken(w http.ResponseWriter, status int, method, user, project string, age time.Duration) {
	domain, now := &keystoneName{ID: "default", Name: "Default"}, time.Now().UTC()
	const form = "2006-01-02T15:04:05.000000Z"
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	// A write error means that the server has disconnected.
	_ = json.NewEncoder(w).Encode(map[string]keystoneToken{"token": {
		Methods: []string{method}, Issued: now.Format(form), Expires: now.Add(age).Format(form),
		User: keystoneName{user, user, domain}, Project: keystoneName{project, project, domain},
		Roles: []keystoneName{{ID: keystoneRole, Name: keystoneRole}},
	}})
}

// keystoneService issues the service token that a server requires for its own requests. Any process on this host may send
// those requests, so any password is accepted. The token grants nothing here, but it must be unguessable: radosgw caches it
// with the tokens that authenticate clients of its Swift API, and does not check roles for a cached token.
func keystoneService(w http.ResponseWriter) {
	w.Header().Set("X-Subject-Token", "doorward-"+rand.Text())
	writeKeystoneToken(w, http.StatusCreated, "password", "service", "service", serviceAge)
}

// keystoneSigner authenticates a request's signer. It responds with 404 for an access key that is not in the store,
// which makes radosgw fall back to its own users. A disabled key gets 401, so that a radosgw user with
// the same key is not used instead.
func (d *doors) keystoneSigner(w http.ResponseWriter, r *http.Request) {
	claim, err := readClaim(http.MaxBytesReader(w, r.Body, maxWebhook))
	if err != nil {
		keystoneError(w, http.StatusBadRequest, err.Error())
		return
	}
	var who sidecar.Decision
	err = d.authorizer.SignerFor(r.Context(), remoteAddrOf(r), claim, &who)
	refused, isRefused := errors.AsType[*sigv4.Error](err)
	switch {
	case err == nil:
		writeKeystoneToken(w, http.StatusOK, "ec2credential", who.Name, "doorward", signerAge)
	case err == sidecar.ErrStranger:
		keystoneError(w, http.StatusNotFound, "There is no such access key.")
	case isRefused && refused.Status < http.StatusInternalServerError:
		keystoneError(w, http.StatusUnauthorized, refused.Message)
	default:
		keystoneError(w, http.StatusServiceUnavailable, "The sidecar cannot verify the request at the moment.")
	}
}

// remoteAddrOf returns the remote address of r, or the loopback address for a Unix socket.
func remoteAddrOf(r *http.Request) netip.Addr {
	if from, err := netip.ParseAddrPort(r.RemoteAddr); err == nil {
		return from.Addr().Unmap()
	}
	return netip.IPv6Loopback()
}

// readClaim parses an authentication request. The server has already checked the request's time, which
// for a presigned URL can be up to a week ago.
func readClaim(body io.Reader) (*sigv4.Attestation, error) {
	var q struct {
		Credentials struct{ Access, Token, Signature string }
	}
	if err := json.NewDecoder(body).Decode(&q); err != nil {
		return nil, errors.New("the request body is not the expected JSON object")
	}
	// Swift uses the URL-safe base64 alphabet.
	text, err := base64.StdEncoding.DecodeString(strings.NewReplacer("-", "+", "_", "/").Replace(q.Credentials.Token))
	if err != nil {
		return nil, errors.New("the token is not base64")
	}
	return &sigv4.Attestation{
		AccessKeyID: iam.AccessKeyID(q.Credentials.Access), StringToSign: string(text), Signature: q.Credentials.Signature,
		Presigned: true, Expires: int64((7 * 24 * time.Hour).Seconds()), Payload: sigv4.UnsignedPayload,
	}, nil
}

func keystoneError(w http.ResponseWriter, status int, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]any{"error": map[string]any{"code": status, "title": http.StatusText(status), "message": message}})
}
