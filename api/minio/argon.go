package minio

import (
	"sync"

	"golang.org/x/crypto/argon2"
)

// The Argon2id (RFC 9106) parameters of encrypted bodies.
const (
	argonPasses = 1
	argonMemory = 64 << 10 // KiB
	argonLanes  = 4
)

// argonLimit allows one derivation at a time in the process, with or without a [Gate]: each needs 64 MiB and up to
// four processors. BenchmarkBesideAFlood measures the effect on other requests.
var argonLimit sync.Mutex

// deriveArgon2id is a variable so that a test can observe the limit.
var deriveArgon2id = argon2.IDKey

func argonKey(secret string, salt []byte) []byte {
	argonLimit.Lock()
	defer argonLimit.Unlock()
	return deriveArgon2id([]byte(secret), salt, argonPasses, argonMemory, argonLanes, keySize)
}

// UseWeakKeysInTests derives all later keys with 32 KiB, so real clients cannot decrypt the bodies. Only a TestMain calls it, which
// test/archtest enforces.
func UseWeakKeysInTests() {
	deriveArgon2id = func(secret, salt []byte, passes, _ uint32, _ uint8, size uint32) []byte {
		return argon2.IDKey(secret, salt, passes, 32, 1, size)
	}
}
