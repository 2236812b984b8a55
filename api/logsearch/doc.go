// Package logsearch implements searches of the audit log, and authorizes searches of the access log.
package logsearch
