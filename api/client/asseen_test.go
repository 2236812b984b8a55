package client

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/iam"
)

func TestAsSeenBacksOffWithJitter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		overtaken := &Error{Code: iam.PreconditionFailed}
		runOvertaken := func() time.Duration {
			began, attempts := time.Now(), 0
			_, err := new(Client).AsSeen(func(*Client) (Meta, error) {
				if attempts == 0 && !time.Now().Equal(began) {
					t.Error("the first attempt has waited")
				}
				attempts++
				return Meta{}, overtaken
			})
			if !errors.Is(err, overtaken) || attempts != seenAttempts {
				t.Errorf("%v after %d attempts", err, attempts)
			}
			return time.Since(began)
		}
		if first, second := runOvertaken(), runOvertaken(); first == second || max(first, second) > 7*time.Second {
			t.Errorf("two clients pause for %v and %v in total", first, second)
		}
	})
}
