// Package guard authorizes the difference between two states of the store, and denies every effect that it has no rule for.
// It also denies every command that is not declared for callers.
//
// The verdict depends on the caller, the request's condition keys and the two states, and not on what a handler has checked.
// So a change needs the same permissions whether a call, an import, an undo or a restore makes it. The only exceptions are facts
// outside the store, such as a verified password: the route table declares them as a [Basis], which permits a fixed list of effects.
//
// The package is pure. Start with [Authorize].
package guard
