// Package kubernetes tests deploy/kubernetes and docs/kubernetes.md. It parses the manifests as Kubernetes does, and runs the
// guide's commands on a cluster that is simulated with Docker.
package kubernetes
