// Package settings implements the calls that read and change the settings of a store.
package settings
