// Package outagetest tests what a gateway guarantees while it cannot reach the store.
package outagetest
