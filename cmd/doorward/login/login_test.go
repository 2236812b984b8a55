package login

import (
	"context"
	"errors"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"
	"time"
)

var sample = Session{"ASIAEXAMPLE", "se/cr+et", "to-k_en.1=", time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)}

func newRequest(t testing.TB) *Request {
	r, err := NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func seal(t testing.TB, r *Request, s Session) string { return Seal(t, r.key.PublicKey(), r.state, s) }

func TestOnlyAnIntactTextOfThisLoginOpens(t *testing.T) {
	r := newRequest(t)
	text := seal(t, r, sample)
	if got, err := r.Open(" " + text[:40] + " " + text[40:] + "\r"); got != sample || err != nil {
		t.Errorf("got %v, %v", got, err)
	}
	lasting, unsafe := sample, sample
	lasting.SessionToken, unsafe.SecretAccessKey = "", "a;b"
	bad := []string{seal(t, newRequest(t), sample), seal(t, &Request{r.key, "other"}, sample), seal(t, r, lasting), seal(t, r, unsafe)}
	random := mathrand.New(mathrand.NewPCG(1, 2))
	for range 200 {
		changed := []byte(text)
		i := random.IntN(len(text) - 1) // the last character has unused bits
		changed[i] ^= 1 << random.IntN(7)
		bad = append(bad, string(changed), text[:i])
	}
	for _, text := range bad {
		if got, err := r.Open(text); err == nil || got != (Session{}) {
			t.Errorf("%q opens as %v, %v", text, got, err)
		}
	}
}

func FuzzOpen(f *testing.F) {
	r := newRequest(f)
	f.Add(seal(f, r, sample))
	f.Add(textPrefix + "AAAA")
	f.Fuzz(func(t *testing.T, text string) {
		if got, err := r.Open(text); err == nil && got != sample {
			t.Errorf("%q opens as %v", text, got)
		}
	})
}

func TestTheListenerWaitsForItsOwnPage(t *testing.T) {
	for _, canceled := range []bool{false, true} {
		r := newRequest(t)
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		var saved []Session
		result := make(chan error)
		go func() {
			result <- r.Serve(t.Context(), listener, func(s Session) error { saved = append(saved, s); return nil })
		}()
		post := func(want int, form url.Values) {
			t.Helper()
			response, err := http.PostForm("http://"+listener.Addr().String(), form)
			if err != nil {
				t.Fatal(err)
			}
			response.Body.Close()
			if response.StatusCode != want {
				t.Errorf("%v: %s", form, response.Status)
			}
		}
		post(400, url.Values{"state": {"other"}, "canceled": {"true"}})
		post(400, url.Values{"session": {seal(t, r, sample)}})
		post(400, url.Values{"state": {r.state}, "session": {seal(t, newRequest(t), sample)}})
		if canceled {
			post(200, url.Values{"state": {r.state}, "canceled": {"true"}})
			if err := <-result; !errors.Is(err, ErrCanceled) || len(saved) > 0 {
				t.Errorf("canceled: %v, saved %v", err, saved)
			}
			continue
		}
		post(200, url.Values{"state": {r.state}, "session": {seal(t, r, sample)}})
		if err := <-result; err != nil || len(saved) != 1 || saved[0] != sample {
			t.Errorf("%v, saved %v", err, saved)
		}
	}
}

func TestAWrongPasteCanBeRepeated(t *testing.T) {
	r, rejected := newRequest(t), 0
	text := seal(t, r, sample)
	got, err := r.ReadPasted(context.Background(), strings.NewReader("\n"+text[:100]+"\n"+text), func(error) { rejected++ })
	if got != sample || err != nil || rejected != 1 {
		t.Errorf("got %v, %v after %d rejections", got, err, rejected)
	}
}

func TestConcurrentLoginsLoseNoSession(t *testing.T) {
	dir, now := Dir(t.TempDir()+"/logins"), sample.Expires.Add(-time.Hour)
	var logins sync.WaitGroup
	for range 8 {
		logins.Go(func() {
			if err := dir.Locked(func() error {
				saved, err := dir.Read("work")
				saved.Add(sample, now)
				return errors.Join(err, dir.Write("work", saved))
			}); err != nil {
				t.Error(err)
			}
		})
	}
	logins.Wait()
	saved, err := dir.Read("work")
	if info, _ := os.Stat(dir.File("work")); err != nil || len(saved.Sessions) != 8 || info.Mode().Perm() != 0o600 {
		t.Fatalf("%d sessions, %v", len(saved.Sessions), err)
	}
	saved.Add(sample, sample.Expires)
	if len(saved.Sessions) != 1 {
		t.Errorf("%d sessions remain after the others expired", len(saved.Sessions))
	}
	if _, err := dir.Read("../work"); err == nil {
		t.Error("a name can leave the directory")
	}
}
