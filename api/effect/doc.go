// Package effect computes the effects of commands, and the subject of each effect.
//
// It compares the records before and after a command, regardless of which command or call made the change. An effect extends or
// shortens how long a subject has something, or changes its value. Each consequence of an effect is implemented in one place: the
// permission that it requires, whether it outlasts a temporary permission, whether the response waits for sidecars, and which
// account's audit log records it.
//
// The comparison is exhaustive. Every field of every record is declared in field.go, and a change to a field without a class yields an
// effect that package guard denies.
//
// Start with [Effect], then [Diff].
package effect
