// Package cli is the command line of Doorward: one file for each noun, with the
// noun's verbs in it. Further files of a command begin with its name, as in
// cluster_takeover.go. The files that commands share have these prefixes: flags_ for
// the types of flags, output_ for tables and cells, hint_ for advice after a mistake,
// and server_ for the commands that run a server.
//
// Start with [Main] and newRoot (root.go), then user.go, which the other nouns
// follow. What a command prints is in output.go: data on standard output,
// messages on standard error. How a command fails is in exit.go. Secrets enter
// through secret.go.
package cli
