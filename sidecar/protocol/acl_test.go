package protocol

import "testing"

func TestTheFlagsOfAnObjectAreIndependent(t *testing.T) {
	for bits := range 64 {
		sent := Object{Bucket: "b", HasBackends: bits&1 != 0, IsPublic: bits&2 != 0, IsReadable: bits&4 != 0}
		if bits&8 != 0 {
			sent.ReadLog = ReadLog{IsOn: true, Quota: 7}
		}
		if bits&16 != 0 {
			sent.SourceReadLog = ReadLog{IsOn: true, Quota: 9}
		}
		sent.StorageQuota = uint64(bits & 32)
		body, err := (&Answer{Decision: Allow, Object: &sent, HasReadLogs: bits&1 != 0}).Append(nil, false)
		if err != nil {
			t.Fatal(err)
		}
		var got Answer
		items := ReadItems(string(body), 1)
		if _, err := items.NextAnswer(&got); err != nil || *got.Object != sent || got.HasReadLogs != sent.HasBackends {
			t.Errorf("sent %+v, got %+v, %v", sent, got.Object, err)
		}
	}
}
