// Package portable is identities as a document: what `POST /v1/import` takes, what
// `GET /v1/export` gives, and what the readers of other systems' exports make. It
// names things by name, never by unique id or ARN, so that a document fits any
// account.
//
// # Whose an identity is
//
// A document names its source, and everything that an import makes keeps the source as
// its origin:
//
//	minio:SITE, aws:ACCOUNT, ceph:SITE      another system; the operator names the site
//	doorward:CLUSTER                        the export of a store
//	apply:SET, csv:NAME                     files written for this store
//	apply:                                  such files, which form no set and are never pruned
//	(empty)                                 a call of a program, or an export of an old release
//
// An import joins an identity that exists only if the origin is its source, or if the
// operator adopts it by name ([Import.Adopt]); an adopted one belongs to the source from
// then on. Everything else of the same name is a conflict, which the plan shows and which
// changes nothing: a user admin of another system is not the user admin of this store.
// A set of files, apply:SET, joins all but what another set has made, because a person has
// written the names for this store; what it only joined stays what it was, and nothing is
// taken from it. What no import has made, or one of a release that kept no origin, has none; only a
// document without a source joins it unasked. The export of a store joins everything in
// that very store.
//
// Names within a document mean its own identities, in this and earlier imports of the
// source. In documents written for this store they also mean what the store has besides
// ([Document.Own]).
//
// `GET /v1/export?origin=apply:SET` gives the identities of one origin.
package portable
