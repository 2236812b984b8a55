// Package outagetest tests what a gateway guarantees while it cannot reach the store, and while a client pauses in a request.
package outagetest
