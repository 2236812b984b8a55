// Package shutdown stops each kind of service while clients make changes, and starts it again.
package shutdown
