//go:build linux

package shared

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"
)

func encodeNFS4(principals ...string) []byte {
	data := binary.BigEndian.AppendUint32(nil, uint32(len(principals)))
	for _, name := range principals {
		for _, field := range []int{0, 0, 7, len(name)} {
			data = binary.BigEndian.AppendUint32(data, uint32(field))
		}
		data = slices.Concat(data, []byte(name), make([]byte, -len(name)&3))
	}
	return data
}

func TestOnlyAWholeNFS4ACLWithoutNamesIsAMode(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	names := []string{"OWNER@", "GROUP@", "EVERYONE@", "2002", "OWNER@example.org", ""}
	for range 2000 {
		var all, owners []string
		want := true
		for range 1 + random.IntN(4) {
			i := random.IntN(len(names))
			all = append(all, names[i])
			want = want && i < 3
			if i == 0 {
				owners = append(owners, names[i])
			}
		}
		data := encodeNFS4(all...)
		if private, isMode := reduceToOwner(data); isMode != want || isMode && !slices.Equal(private, encodeNFS4(owners...)) {
			t.Fatalf("%q yields %q, %v", all, private, isMode)
		}
		if _, isMode := reduceToOwner(data[:len(data)-1-random.IntN(15)]); isMode {
			t.Fatalf("%q is accepted without its end", all)
		}
	}
}

func FuzzReduceToOwner(f *testing.F) {
	f.Add(encodeNFS4("OWNER@", "GROUP@", "EVERYONE@"))
	f.Fuzz(func(t *testing.T, data []byte) {
		private, isMode := reduceToOwner(data)
		if again, _ := reduceToOwner(private); isMode && !slices.Equal(again, private) {
			t.Errorf("%q yields %q, and then %q", data, private, again)
		}
	})
}
