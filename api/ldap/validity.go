package ldap

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// validityAttributes are read by [readExpiry] and [readCreation].
var validityAttributes = []string{
	"accountExpires", "shadowExpire", "pwdEndTime", "krbPrincipalExpiration", "userAccountControl", "pwdAccountLockedTime", "nsAccountLock",
	"createTimestamp", "whenCreated",
}

const (
	accountDisabled = 2 // the bit ACCOUNTDISABLE of Active Directory's userAccountControl

	windowsEpoch = 11_644_473_600  // seconds from 1601 to 1970
	lastSecond   = 253_402_300_799 // of the year 9999; later times mean never
)

// checkLocks returns an error for an account that is disabled or permanently locked. A lockout after wrong passwords does not count,
// because any caller can cause it.
func checkLocks(value func(string) string) error {
	control, _ := strconv.ParseUint(value("userAccountControl"), 10, 32)
	if control&accountDisabled != 0 || isPermanentLock(value("pwdAccountLockedTime")) || strings.EqualFold(value("nsAccountLock"), "true") {
		return errors.New("the account is disabled or locked")
	}
	return nil
}

// The attributes that every user of Active Directory has. Its global catalog lacks the second.
const (
	ControlAttribute = "userAccountControl"
	ExpiryAttribute  = "accountExpires"
)

// findUnreadable returns the [Person.Unreadable] of an entry.
func findUnreadable(value func(string) string) string {
	for _, name := range []string{ControlAttribute, ExpiryAttribute} {
		if value(securityID) != "" && value(name) == "" {
			return name
		}
	}
	return ""
}

// isPermanentLock reports whether OpenLDAP's pwdAccountLockedTime is the start of the year 0, in any spelling. Only an administrator
// can remove such a lock.
func isPermanentLock(lockedTime string) bool {
	at, err := parseTime(lockedTime)
	return err == nil && at.Equal(time.Date(0, time.January, 1, 0, 0, 0, 0, time.UTC))
}

// readExpiry returns the earliest expiration of an account, or zero if it has none.
func readExpiry(value func(string) string) (first time.Time, err error) {
	for name, parse := range map[string]func(string) (time.Time, error){
		"accountExpires":         parseCount(func(ticks int64) int64 { return ticks/10_000_000 - windowsEpoch }),
		"shadowExpire":           parseCount(func(days int64) int64 { return min(days, lastSecond) * 24 * 3600 }),
		"pwdEndTime":             parseTime,
		"krbPrincipalExpiration": parseTime,
	} {
		if value(name) == "" {
			continue
		}
		at, err := parse(value(name))
		if err != nil {
			return time.Time{}, fmt.Errorf("attribute %s: %w", name, err)
		}
		if !at.IsZero() && (first.IsZero() || at.Before(first)) {
			first = at
		}
	}
	return first, nil
}

// parseCount parses a number of units since an epoch. Zero and negative numbers mean never.
func parseCount(toSeconds func(int64) int64) func(string) (time.Time, error) {
	return func(text string) (time.Time, error) {
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil || n <= 0 || toSeconds(n) > lastSecond {
			return time.Time{}, err
		}
		return time.Unix(toSeconds(n), 0), nil
	}
}

// parseTime parses a Generalized Time (RFC 4517, section 3.3.13).
func parseTime(text string) (at time.Time, err error) {
	for _, layout := range []string{"20060102150405Z0700", "200601021504Z0700", "2006010215Z0700"} {
		if at, err = time.Parse(layout, text); err == nil {
			break
		}
	}
	return at, err
}

// readCreation returns when an entry was created, or zero if that is unknown.
func readCreation(entry *ldap.Entry) time.Time {
	for _, name := range []string{"createTimestamp", "whenCreated"} {
		if at, err := parseTime(entry.GetEqualFoldAttributeValue(name)); err == nil {
			return at
		}
	}
	return time.Time{}
}
