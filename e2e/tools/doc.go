// Package tools tests Doorward with pinned versions of other projects' programs. README.md explains how to run and
// extend the suite.
package tools
