// Package entity implements the API calls for users, groups, roles, policies and keys, including service accounts and the
// shadow users of SSO and LDAP users. Handlers are named after their API actions; functions named after the subject of a call
// return its authorization targets.
package entity
