package sigv4

import (
	"crypto/sha256"
	"encoding"
	"encoding/binary"
	"hash"
	"sync"

	"github.com/doorward/doorward/authz/head"
)

// Hashing is left to crypto/sha256. A block function of our own for the SHA instructions of x86 was measured: it takes
// 10 % off an answer to one client and 6 % off mixed traffic, and 7 to 10 % in batches if it hashes two requests at once.
// That is 0.1 µs of a request that takes 30 µs to receive over HTTP. It would be 200 lines of assembly, 600 with batches,
// that decide who is authentic, beside the way that FIPS mode and other processors need. GOAMD64=v3 gains 4 %, but such
// a program does not start on older processors and some virtual ones. Both are declined.

// Padding by hand saves 4 % of the time of an answer to mixed traffic.

// hashState is the chaining value of SHA-256 after one block.
type hashState [sha256.Size]byte

// The state that crypto/sha256 marshals is a magic word, the chaining value, the
// buffered block and the length. A hashState is kept without the rest, which is
// the same for every key; TestHashStateLayout holds the standard library to it.
const (
	marshaledMagic  = 4
	marshaledLength = marshaledMagic + sha256.Size + sha256.BlockSize + 8
)

// stateAfter returns the state of SHA-256 after block.
func stateAfter(block *[sha256.BlockSize]byte) hashState {
	digest := sha256.New()
	digest.Write(block[:])
	text, err := digest.(encoding.BinaryMarshaler).MarshalBinary()
	if err != nil || len(text) != marshaledLength {
		panic("sigv4: crypto/sha256 marshals its state in another form")
	}
	return hashState(text[marshaledMagic:])
}

// resumable is what crypto/sha256.New returns.
type resumable interface {
	hash.Hash
	encoding.BinaryAppender
	encoding.BinaryUnmarshaler
}

// hasher is the working memory of one verification. Hashers are pooled, so that
// verifying allocates nothing; they hold no reference to a request between uses.
type hasher struct {
	lent   bool // it is somebody's Memory
	digest resumable
	state  [marshaledLength]byte  // that digest was in after the last block, or is to go on from
	outer  [sha256.BlockSize]byte // inner hash of an HMAC, and the padding behind it

	head      *head.Index // of the request
	own       head.Index  // memory for it, where the caller has none
	p         params
	canonical []byte // the canonical request
	message   []byte // the string to sign
	names     []byte // the decoded list of signed headers
	text      []byte // the query parameters, encoded again
	spans     []span // where each lies in text
}

func newHasher() *hasher {
	digest := sha256.New().(resumable)
	h := &hasher{digest: digest}
	digest.Write(make([]byte, sha256.BlockSize))
	text, err := digest.AppendBinary(h.state[:0])
	if err != nil || len(text) != marshaledLength {
		panic("sigv4: crypto/sha256 marshals its state in another form")
	}
	h.outer[sha256.Size] = padding[0]
	binary.BigEndian.PutUint64(h.outer[sha256.BlockSize-8:], (sha256.BlockSize+sha256.Size)*8)
	return h
}

var hashers = sync.Pool{New: func() any { return newHasher() }}

// hasher returns the memory to verify r in, until its release.
func (r *Request) hasher() *hasher {
	if r != nil && r.Memory != nil {
		return &r.Memory.hasher
	}
	return hashers.Get().(*hasher)
}

// readHead takes the head of a request apart, once. It returns the raw path, and false if
// the query is not well formed.
func (h *hasher) readHead(req *Request) (path string, ok bool) {
	if h.head = req.Head; h.head == nil {
		h.own.Read(req.Headers)
		h.head = &h.own
	}
	path, query := splitTarget(req.Target)
	return path, h.scanQuery(query)
}

// maxKept is how much of a buffer a pooled hasher keeps.
const maxKept = 16 << 10

// release puts h back, without the buffers of an unusually large request.
func (h *hasher) release() {
	if cap(h.canonical)+cap(h.text) > maxKept {
		h.canonical, h.text, h.spans = nil, nil, nil
	}
	if h.head = nil; h.own.Headers != nil {
		h.own.Forget()
	}
	if h.p.seen != 0 {
		h.p = params{}
	}
	if !h.lent {
		hashers.Put(h)
	}
}

// sum hashes h.canonical.
func (h *hasher) sum() {
	h.digest.Reset()
	h.canonical = h.finish(h.canonical, 0)
}

// hmac computes the HMAC-SHA256 of h.message under key.
func (h *hasher) hmac(key *SigningKey) {
	h.load(&key.inner)
	h.message = h.finish(h.message, sha256.BlockSize)
	*(*[sha256.Size]byte)(h.outer[:]) = h.result()
	h.load(&key.outer)
	h.digest.Write(h.outer[:])
	h.save()
}

// load puts the digest into the given state, after whole blocks.
func (h *hasher) load(state *hashState) {
	own := *state // which is not in h: copied without a call
	*(*hashState)(h.state[marshaledMagic:]) = own
	if err := h.digest.UnmarshalBinary(h.state[:]); err != nil {
		panic("sigv4: crypto/sha256 rejects its own state: " + err.Error())
	}
}

// finish hashes a message behind whole blocks of so many bytes that the digest has taken. It pads the
// message itself, in place, and returns it without the padding but with its memory.
func (h *hasher) finish(message []byte, before int) []byte {
	n := len(message)
	padded := append(message, padding[:]...)
	padded = padded[:(n+8)&^(sha256.BlockSize-1)+sha256.BlockSize]
	binary.BigEndian.PutUint64(padded[len(padded)-8:], uint64(before+n)*8)
	h.digest.Write(padded)
	h.save()
	return padded[:n]
}

// save leaves the state of the digest in h.state: there is room for it. Behind the padding
// it is the hash. Sum would first copy the digest, to be able to go on.
func (h *hasher) save() { h.digest.AppendBinary(h.state[:0]) }

// result returns the hash or HMAC that was computed last.
func (h *hasher) result() [sha256.Size]byte { return [sha256.Size]byte(h.state[marshaledMagic:]) }

// padding ends a message of SHA-256 (FIPS 180-4, section 5.1.1), up to the length in
// its last eight bytes.
var padding = [sha256.BlockSize + 8]byte{0x80}
