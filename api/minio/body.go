package minio

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"io"

	"golang.org/x/crypto/chacha20poly1305"

	"github.com/doorward/doorward/iam"
)

// An encrypted body has no length field and no terminator:
//
//	salt 32 | cipher 1 | nonce 8 | chunk | chunk | …
//
// A chunk is up to 16 KiB of ciphertext followed by its tag. All chunks except the last are full.
const (
	saltSize  = 32
	nonceSize = 8
	headSize  = saltSize + 1 + nonceSize
	chunkSize = 16 << 10
	tagSize   = 16
	keySize   = 32
)

// The cipher IDs. Clients choose any of them; responses use argonAES.
const (
	argonAES    = 0
	argonChaCha = 1
	pbkdf2AES   = 2 // used by FIPS 140 builds
)

// ErrSealed is returned for a body that is not encrypted with the caller's secret key.
var ErrSealed = iam.Errorf(badJSON, "The body is not encrypted with the secret key that signed the request.")

// Open decrypts a body. It takes 64 MiB of memory and a tenth of a second: see [Gate].
func Open(secret string, body []byte) ([]byte, error) {
	if len(body) < headSize+tagSize {
		return nil, ErrSealed
	}
	s, err := newStream(secret, body[:headSize])
	if err != nil {
		return nil, err
	}
	text := make([]byte, 0, len(body)-headSize)
	for rest := body[headSize:]; ; {
		chunk := rest[:min(len(rest), chunkSize+tagSize)]
		rest = rest[len(chunk):]
		if text, err = s.aead.Open(text, s.next(), chunk, s.mark(len(rest) == 0)); err != nil {
			return nil, ErrSealed
		}
		if len(rest) == 0 {
			return text, nil
		}
	}
}

// Seal encrypts a text for the holder of a secret key. It costs as much as Open.
func Seal(secret string, text []byte, random io.Reader) ([]byte, error) {
	head := make([]byte, headSize, headSize+len(text)+(len(text)/chunkSize+1)*tagSize)
	if _, err := io.ReadFull(random, head); err != nil {
		return nil, err
	}
	head[saltSize] = argonAES
	return seal(secret, head, text)
}

// SealWithPBKDF2 is Seal for a randomly generated secret key, which needs no memory-hard key derivation.
func SealWithPBKDF2(secret string, text []byte) ([]byte, error) {
	head := make([]byte, headSize)
	rand.Read(head)
	head[saltSize] = pbkdf2AES
	return seal(secret, head, text)
}

func seal(secret string, head, text []byte) ([]byte, error) {
	s, err := newStream(secret, head)
	if err != nil {
		return nil, err
	}
	for out := head; ; {
		chunk := text[:min(len(text), chunkSize)]
		text = text[len(chunk):]
		out = s.aead.Seal(out, s.next(), chunk, s.mark(len(text) == 0))
		if len(text) == 0 {
			return out, nil
		}
	}
}

// stream numbers the chunks of a body and marks the last, so that omission, reordering and truncation are detected.
type stream struct {
	aead  cipher.AEAD
	nonce [nonceSize + 4]byte
	data  [1 + tagSize]byte // associated data of each chunk
	chunk uint32
}

func newStream(secret string, head []byte) (*stream, error) {
	aead, err := newCipher(head[saltSize], secret, head[:saltSize])
	if err != nil {
		return nil, err
	}
	s := &stream{aead: aead}
	copy(s.nonce[:], head[saltSize+1:])
	copy(s.data[1:], aead.Seal(nil, s.nonce[:], nil, nil))
	return s, nil
}

// next returns the nonce of the next chunk. The first has the number 1.
func (s *stream) next() []byte {
	s.chunk++
	binary.LittleEndian.PutUint32(s.nonce[nonceSize:], s.chunk)
	return s.nonce[:]
}

func (s *stream) mark(last bool) []byte {
	if last {
		s.data[0] = 0x80
	}
	return s.data[:]
}

func newCipher(id byte, secret string, salt []byte) (cipher.AEAD, error) {
	switch id {
	case argonAES:
		return newAES(argonKey(secret, salt))
	case argonChaCha:
		return chacha20poly1305.New(argonKey(secret, salt))
	case pbkdf2AES:
		key, err := pbkdf2.Key(sha256.New, secret, salt, 8192, keySize)
		if err != nil {
			return nil, err
		}
		return newAES(key)
	}
	return nil, ErrSealed
}

func newAES(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}
