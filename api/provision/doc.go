// Package provision implements the SCIM 2.0 endpoints through which identity providers provision users and
// groups. Each account has its own token. SCIM can change only provisioned users and groups.
package provision
