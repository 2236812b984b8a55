// Package status reports the identity of a store, its sidecars, and the health of the whole service.
package status
