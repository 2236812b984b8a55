// Package routers tests the middleware in front of the HTTP routers that Go programs use.
package routers
