// Package usage reports the requests, traffic and storage of accounts, under /v1 and in the format of Ceph's admin API.
package usage
