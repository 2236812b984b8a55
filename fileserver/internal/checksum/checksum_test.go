package checksum

import (
	"encoding/json"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func sumOf(algorithm string, content []byte) string {
	h := NewHash(algorithm)
	h.Write(content)
	return Encode(h)
}

func TestCombinedCRCsEqualThatOfTheWholeContent(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		algorithm := rapid.SampledFrom([]string{"CRC32", "CRC32C", "CRC64NVME"}).Draw(t, "algorithm")
		contents := rapid.SliceOfN(rapid.SliceOfN(rapid.Byte(), 0, 300), 1, 4).Draw(t, "parts")
		var parts []Part
		for _, content := range contents {
			parts = append(parts, Part{sumOf(algorithm, content), int64(len(content))})
		}
		got, err := Combine(Sum{Algorithm: algorithm, Type: FullObject}, parts)
		if want := sumOf(algorithm, slices.Concat(contents...)); err != nil || got.Value != want {
			t.Fatalf("got %v, %v, want %s", got, err, want)
		}
	})
}

func TestADamagedPartOrKindFailsTheCombination(t *testing.T) {
	for kind, value := range map[Sum]string{
		{Algorithm: "CRC32", Type: FullObject}: "", {Algorithm: "CRC32C", Type: Composite}: "AAAAAAAAAAA=",
		{Algorithm: "SHA1", Type: FullObject}: sumOf("SHA1", nil), {Algorithm: "OTHER", Type: Composite}: "AAAAAA==",
	} {
		if got, err := Combine(kind, []Part{{value, 1}}); err == nil {
			t.Errorf("%v of %q is %v", kind, value, got)
		}
	}
}

func TestAStoredChecksumIsJSONThatParsesToItself(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		sum := Sum{Algorithm: rapid.SampledFrom(algorithms).Draw(t, "algorithm"), Type: rapid.SampledFrom([]string{FullObject, Composite}).Draw(t, "type")}
		if rapid.Bool().Draw(t, "has a value") {
			sum.Value = sumOf(sum.Algorithm, rapid.SliceOf(rapid.Byte()).Draw(t, "content"))
		}
		var members map[string]string
		if err := json.Unmarshal(sum.Stored(), &members); err != nil || members[sum.Algorithm] != sum.Value || len(members) != len(algorithms)+2 {
			t.Fatalf("%s: %v", sum.Stored(), err)
		}
		if got := ParseStored(sum.Stored()); got != sum {
			t.Fatalf("%v has become %v", sum, got)
		}
	})
}

func FuzzStored(f *testing.F) {
	f.Add(Sum{"SHA1", Composite, "AAAA-2"}.Stored())
	f.Add([]byte(`{"Type":"COMPOSITE","CRC32":"AAAAAA==-2"}`))
	f.Fuzz(func(t *testing.T, stored []byte) {
		if sum := ParseStored(stored); sum != (Sum{}) && NewHash(sum.Algorithm) == nil {
			t.Errorf("%q has the checksum %v", stored, sum)
		}
	})
}
