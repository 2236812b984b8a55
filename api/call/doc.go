// Package call carries one call through the API: authentication, authorization, selection of the view, commit and audit.
//
// Three types have one subject each, and each embeds the previous one: [Request] holds the request and its caller, [Authorization]
// evaluates permissions, and [Call] commits changes. The compiler thus prevents the first from authorizing, and the second from
// committing.
//
// Handlers check a permission first, so that errors reveal nothing. Every command is then authorized by package guard, and
// followed by the steps of package settle. A [Plan] commits several commands together.
//
// The time, random values and identifiers are determined here, before a command is proposed.
package call
