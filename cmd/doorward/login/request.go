// Package login receives a session from the web console, and stores it for credential_process.
//
// The command generates a P-256 key for one login, and opens the console with the public key, a state and a loopback port in the URL
// fragment. After a sign-in, the page encrypts the session to that key. It posts the result to the port or, without a port, shows it
// for the user to paste. The store is not involved in the transfer. console/static/components/handoff.js is the other side.
package login

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Session is a set of temporary credentials.
type Session struct {
	AccessKeyID     string    `json:"access_key_id"`
	SecretAccessKey string    `json:"secret_access_key"`
	SessionToken    string    `json:"session_token"`
	Expires         time.Time `json:"expires"`
}

// Request is one login that waits for its session.
type Request struct {
	key   *ecdh.PrivateKey
	state string
}

// NewRequest generates the key and the state of a login.
func NewRequest() (*Request, error) {
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	return &Request{key: key, state: rand.Text()}, err
}

// URL returns the address of the console's login page. An empty account is the store's first account. With port 0, the page shows a
// text to paste.
func (r *Request) URL(endpoint, account string, port int) string {
	address := endpoint + "/console/"
	if account != "" {
		address += "?account=" + url.QueryEscape(account)
	}
	fragment := url.Values{"key": {base64.RawURLEncoding.EncodeToString(r.key.PublicKey().Bytes())}, "state": {r.state}}
	if port != 0 {
		fragment.Set("port", strconv.Itoa(port))
	}
	return address + "#/login?" + fragment.Encode()
}

// Code returns a fingerprint of the key. The page shows it too, so that the user can recognize a page that another login opened.
func (r *Request) Code() string {
	sum := sha256.Sum256(r.key.PublicKey().Bytes())
	return fmt.Sprintf("%X-%X", sum[:2], sum[2:4])
}

const (
	textPrefix = "doorward-login-1." // also the HKDF info, so that the version is authenticated
	pointSize  = 65                  // of an uncompressed P-256 public key
)

var (
	errNotForThisLogin = errors.New("the text is incomplete, or belongs to another login")

	// credentialChars are safe without quoting in a shell.
	credentialChars = regexp.MustCompile(`^[\w+/=.-]+$`)
)

// Open decrypts the page's text: a prefix, then in base64url the page's one-time public key and the session as JSON in AES-256-GCM.
// White space is ignored.
func (r *Request) Open(text string) (s Session, err error) {
	encoded, ok := strings.CutPrefix(strings.Join(strings.Fields(text), ""), textPrefix)
	if !ok {
		return s, fmt.Errorf("the text does not begin with %q", textPrefix)
	}
	raw, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || len(raw) < pointSize {
		return s, errNotForThisLogin
	}
	sender, err := ecdh.P256().NewPublicKey(raw[:pointSize])
	if err != nil {
		return s, errNotForThisLogin
	}
	aead, err := deriveCipher(r.key, sender, r.state)
	if err != nil {
		return s, err
	}
	plain, err := aead.Open(nil, make([]byte, aead.NonceSize()), raw[pointSize:], nil) // each key encrypts one message
	if err != nil {
		return s, errNotForThisLogin
	}
	if json.Unmarshal(plain, &s) != nil || !s.isComplete() {
		return Session{}, errors.New("the text contains no valid session")
	}
	return s, nil
}

func (s Session) isComplete() bool {
	return credentialChars.MatchString(s.AccessKeyID) && credentialChars.MatchString(s.SecretAccessKey) &&
		credentialChars.MatchString(s.SessionToken) && !s.Expires.IsZero()
}

// deriveCipher derives the key of the transfer with ECDH and HKDF-SHA256. The state is the salt.
func deriveCipher(own *ecdh.PrivateKey, other *ecdh.PublicKey, state string) (cipher.AEAD, error) {
	shared, err := own.ECDH(other)
	if err != nil {
		return nil, err
	}
	key, err := hkdf.Key(sha256.New, shared, []byte(state), textPrefix, 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}
