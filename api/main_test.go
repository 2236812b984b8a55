package api

import (
	"testing"

	"github.com/doorward/doorward/api/minio"
)

// Argon2 would take half of the time. The tests of package minio check its real parameters against bodies of real clients.
func TestMain(m *testing.M) {
	minio.UseWeakKeysInTests()
	m.Run()
}
