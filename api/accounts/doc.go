// Package accounts implements the calls for accounts (tenants): their creation, quotas, aliases and deletion.
package accounts
