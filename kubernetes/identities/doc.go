// Package identities synchronizes the user, group, policy, role and access key resources of a Kubernetes namespace to the
// namespace's account.
//
// A namespace has the permissions of its access key. The controller signs with a key of one account, so the store isolates
// namespaces from each other. The store treats the resources of a namespace as one set of files (`doorward apply`), and a
// set never changes identities that it did not create.
package identities
