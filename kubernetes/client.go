package kubernetes

import (
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
)

// NewClient returns a client of the API server that has no rate limit of its own; the API server throttles its clients. By default,
// all namespaces would share five requests a second, and a revocation would wait for the others.
func NewClient(config rest.Config) (dynamic.Interface, error) {
	config.QPS = -1
	return dynamic.NewForConfig(&config)
}
