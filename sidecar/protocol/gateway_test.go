package protocol

import "testing"

func FuzzGatewayStatus(f *testing.F) {
	sample := GatewayStatus{Address: ":9000", Backend: "s3:7070", Problem: "down", Warning: "slow", Requests: 7, Failed: 3, CertificateExpires: 1 << 40,
		Name: "main", IsBuiltIn: true, DiskUsed: 1 << 41, DiskFree: 5, Settings: "domain=s3"}
	seed, _ := sample.Append(nil)
	var got GatewayStatus
	items := ReadItems(string(seed), 1)
	if _, err := items.NextGatewayStatus(&got); err != nil || got != sample {
		f.Fatalf("read %+v, %v; want %+v", got, err, sample)
	}
	for n := range len(seed) + 1 {
		f.Add(string(seed[:n]))
	}
	f.Add(countsWithoutName())
	f.Fuzz(func(t *testing.T, body string) {
		var first, second GatewayStatus
		items := ReadItems(body, 1)
		if _, err := items.NextGatewayStatus(&first); err != nil {
			return
		}
		written, err := first.Append(nil)
		if err == nil {
			items = ReadItems(string(written), 1)
			_, err = items.NextGatewayStatus(&second)
		}
		want := first
		if want.Name == "" { // the counts of buckets belong to a named S3 server
			want.Buckets, want.BucketsSince, want.BucketsUntil = 0, 0, 0
		}
		if err != nil || second != want {
			t.Errorf("%+v became %+v, %v", first, second, err)
		}
	})
}

// countsWithoutName returns a status that has counts of buckets but no name, which no gateway sends.
func countsWithoutName() string {
	var w writer
	item := w.begin()
	for range 4 {
		w.text("")
	}
	w.u32(0)
	w.u32(0)
	w.u64(0)
	w.text("") // the name
	w.u64(3)
	w.u32(2)
	w.u32(1)
	w.end(item)
	return string(w.b)
}

func TestSettingsAreSentWithoutDiskSpace(t *testing.T) {
	sent := GatewayStatus{Name: "main", Settings: "domain=s3"}
	item, _ := sent.Append(nil)
	items := ReadItems(string(item), 1)
	var got GatewayStatus
	if _, err := items.NextGatewayStatus(&got); err != nil || got != sent {
		t.Errorf("read %+v, %v", got, err)
	}
}
