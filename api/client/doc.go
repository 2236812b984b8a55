// Package client calls a Doorward store over HTTP: the IAM and STS Query APIs,
// and the JSON API under /v1 for what AWS has no call for.
//
// [New] makes a [Client] from an endpoint and [Credentials]; [Lookup] finds
// credentials where AWS tools look for them. The calls of IAM and STS are methods.
// [Get], [List], [Do] and [Change] make any call of package v1; only one that needs
// more than its row there has a method. A refusal is an [Error] with the AWS code,
// no answer in time is an [Unavailable].
package client
