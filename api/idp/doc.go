// Package idp implements the calls that register, configure and list identity providers (IdPs). Package session signs their
// users in.
package idp
