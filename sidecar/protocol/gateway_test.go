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
		if err != nil || first != second {
			t.Errorf("%+v became %+v, %v", first, second, err)
		}
	})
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
