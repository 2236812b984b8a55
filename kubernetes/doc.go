// Package kubernetes creates the keys and certificates that a store needs in a Kubernetes cluster, stores them in Secrets,
// and renews the certificates.
package kubernetes
