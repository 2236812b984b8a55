// Package builtin tests the services that `make run` starts, with only Go installed.
package builtin
