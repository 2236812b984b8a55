// Package importexport implements import, pruning and export of identity documents. An import becomes one command,
// and needs the permissions of the IAM API calls that would have the same effect.
package importexport
