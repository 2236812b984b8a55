// Package approval implements access requests and their approval.
package approval
