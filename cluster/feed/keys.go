package feed

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// The days around today for which signing keys are handed out: presigned URLs live
// for up to seven days, and clocks differ.
const (
	daysBack  = 8
	daysAhead = 1
)

const dateForm = "20060102"

// SigningKey returns the key of an access key for one scope: all of its secret that
// ever leaves a node. The date lies between 8 days ago and tomorrow and the service
// is s3, else the error is an iam.Error with code ValidationError; it is one with
// code NoSuchEntity if there is no such access key or session. The answer is as new
// as every frame that was sent before the call.
func (f *Feed) SigningKey(_ context.Context, id iam.AccessKeyID, scope wire.Scope) (wire.SigningKey, error) {
	if scope.Service == wire.Witness {
		return f.witness(id, scope)
	}
	if err := f.checkScope(scope); err != nil {
		return wire.SigningKey{}, err
	}
	sealed, ok := f.secretOf(id)
	if !ok {
		return wire.SigningKey{}, iam.Errorf(iam.NoSuchEntity, "there is no access key %q", id)
	}
	secret, err := f.cfg.OpenSecret(id, sealed)
	if err != nil {
		return wire.SigningKey{}, err
	}
	defer clear(secret)
	return derive(id, string(secret), scope), nil
}

// signatureSize is that of a SigV4 signature as text.
const signatureSize = 2 * sha256.Size

// witness returns the proof that a follower passed a request on. It opens nothing by itself: the store proves
// the request's signature too.
func (f *Feed) witness(id iam.AccessKeyID, scope wire.Scope) (wire.SigningKey, error) {
	if _, err := hex.DecodeString(scope.Region); err != nil || len(scope.Region) != signatureSize || f.cfg.Witness == nil {
		return wire.SigningKey{}, iam.Errorf(iam.ValidationError, "%q is not the signature of a request", scope.Region)
	}
	proof := f.cfg.Witness(scope.Region)
	if len(proof) != len(wire.DerivedKey{}) {
		return wire.SigningKey{}, iam.Errorf(iam.ServiceUnavailable, "the node belongs to no cluster yet")
	}
	return wire.SigningKey{AccessKey: id, Scope: scope, Key: wire.DerivedKey(proof)}, nil
}

func (f *Feed) secretOf(id iam.AccessKeyID) (iam.Sealed, bool) {
	v := f.cfg.View()
	if k, ok := v.AccessKey(id); ok {
		return k.Secret, true
	}
	if s, ok := v.Session(id); ok {
		return s.Secret, true
	}
	return nil, false
}

func (f *Feed) checkScope(s wire.Scope) error {
	day, err := time.Parse(dateForm, s.Date)
	if err != nil || len(s.Date) != len(dateForm) {
		return iam.Errorf(iam.ValidationError, "date %q of a credential scope is not YYYYMMDD", s.Date)
	}
	today := f.cfg.Now().UTC().Truncate(24 * time.Hour)
	if day.Before(today.AddDate(0, 0, -daysBack)) || day.After(today.AddDate(0, 0, daysAhead)) {
		return iam.Errorf(iam.ValidationError, "date %s of a credential scope is not within %d days back and %d ahead of %s", s.Date, daysBack, daysAhead, today.Format(dateForm))
	}
	if s.Service != string(sigv4.S3) {
		return iam.Errorf(iam.ValidationError, "service %q of a credential scope is not %s", s.Service, sigv4.S3)
	}
	// The key for an empty region would open MinIO's admin API.
	if s.Region == "" || len(s.Region) > 64 || strings.Trim(s.Region, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") != "" {
		return iam.Errorf(iam.ValidationError, "region %q of a credential scope is not a region's name", s.Region)
	}
	return nil
}

func derive(id iam.AccessKeyID, secret string, s wire.Scope) wire.SigningKey {
	key := sigv4.DeriveDayKey(secret, sigv4.Scope{Date: s.Date, Region: s.Region, Service: sigv4.Service(s.Service)})
	return wire.SigningKey{AccessKey: id, Scope: s, Key: wire.DerivedKey(key), IsStrong: len(secret) >= wire.StrongSecretLength}
}

// keysOf returns the signing keys that go with a step: a follower drops those of a changed
// credential, and may lack those of one that is new or was idle. They are derived once for all followers.
func (f *Feed) keysOf(s *step) []wire.SigningKey {
	if len(s.secrets) == 0 {
		return nil
	}
	s.keysOnce.Do(func() {
		first, last := wire.CurrentDays(iam.At(f.cfg.Now()))
		for _, secret := range s.secrets {
			s.keys = append(s.keys, f.derived(secret, first, last)...)
		}
	})
	return s.keys
}

// encodedKeys returns the frame of the keys that go with a step, empty if there are
// none.
func (f *Feed) encodedKeys(s *step) ([]byte, error) {
	keys := f.keysOf(s)
	if len(keys) == 0 {
		return nil, nil
	}
	s.keyBytesOnce.Do(func() { s.keyBytes, s.keyBytesErr = wire.AppendFrame(nil, wire.SigningKeys{Keys: keys}) })
	return s.keyBytes, s.keyBytesErr
}

// derived returns the keys of a secret for some days in all regions. A secret that
// does not open gives none: whoever needs it asks and is told why. Neither does a replaced
// secret, whose keys a follower would take for those of the newest.
func (f *Feed) derived(s secret, first, last iam.Day) []wire.SigningKey {
	if newest, ok := f.secretOf(s.id); !ok || !bytes.Equal(newest, s.sealed) {
		return nil
	}
	text, err := f.cfg.OpenSecret(s.id, s.sealed)
	if err != nil {
		return nil
	}
	defer clear(text)
	var keys []wire.SigningKey
	for day := first; day <= last; day++ {
		date := day.Time().Go().UTC().Format(dateForm)
		for _, region := range f.cfg.Regions {
			if scope := (wire.Scope{Date: date, Region: region, Service: string(sigv4.S3)}); f.checkScope(scope) == nil {
				keys = append(keys, derive(s.id, string(text), scope))
			}
		}
	}
	return keys
}
