// Package routers tests the middleware between the HTTP routers that Go programs use.
package routers
