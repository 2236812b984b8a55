package fsm

import (
	"slices"

	"github.com/doorward/doorward/iam"
)

// temporary is a list of groups or managed policies, some of which expire.
type temporary[S ~string] struct {
	lasting []S
	until   []iam.Until[S]
}

// has reports whether the list contains name, even if it has expired.
func (t temporary[S]) has(name S) bool {
	return slices.Contains(t.lasting, name) || iam.ExpiresOf(t.until, name) != 0
}

// without returns the list without name.
func (t temporary[S]) without(name S) temporary[S] {
	return temporary[S]{
		without(t.lasting, func(other S) bool { return other == name }),
		without(t.until, func(u iam.Until[S]) bool { return u.Name == name }),
	}
}

// with returns the list with a name that expires at an instant, or never if the instant is zero.
func (t temporary[S]) with(name S, expires iam.Time) temporary[S] {
	t = t.without(name)
	if expires == 0 {
		t.lasting = append(t.lasting, name)
	} else {
		t.until = append(t.until, iam.Until[S]{Name: name, Expires: expires})
	}
	return t
}

// grant returns the list after a command granted name. An existing grant is unchanged, unless the command sets the
// expiration. An expired grant is renewed.
func (t temporary[S]) grant(name S, set bool, expires, now iam.Time) (after temporary[S], changed bool) {
	ends := iam.ExpiresOf(t.until, name)
	switch lasts := slices.Contains(t.lasting, name); {
	case !set && (lasts || ends > now), set && lasts && expires == 0, set && ends != 0 && ends == expires:
		return t, false
	case !set:
		expires = 0
	}
	return t.with(name, expires), true
}
