// Package kubernetes tests the Helm chart, the manifests and their guides. The quick tests render the chart. The long suite runs the
// guides on a real cluster: a confined one that the scripts in the folder cluster start, or the kind cluster that DOORWARD_KIND names.
package kubernetes
