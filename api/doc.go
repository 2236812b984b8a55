// Package api answers administrators and applications over HTTP: the Query APIs
// of AWS IAM (version 2010-05-08) and STS (2011-06-15), JSON under /v1 for what
// AWS has no call for, MinIO's admin API, and health and metrics.
//
// Start with [New], then the tables of calls: action.go has one line for each call of IAM and
// STS with its parameters, the permission that it needs and the resource that it is about, and
// v1.go the same for /v1. What a call does is in the packages below, by its subject: users, groups,
// roles, policies and keys in entity, sessions and sign-in in session, identity providers in idp, and
// questions about permissions in inspect. The others, such as accounts, bucket, status and usage, are
// named after their subject. They share package call, which knows who signed a request, whether they
// may, and how a change is committed. Package form reads parameters and words answers and refusals.
package api
