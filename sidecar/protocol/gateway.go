package protocol

import "github.com/doorward/doorward/iam"

// GatewayStatus is a gateway's periodic report on itself and its S3 server, which the sidecar forwards to the store. Age
// is not sent. The response has no items.
type GatewayStatus iam.GatewayStatus

// Append appends s as one item.
func (s *GatewayStatus) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.text(s.Address)
	w.text(s.Backend)
	w.text(s.Problem)
	w.text(s.Warning)
	w.u32(s.Requests)
	w.u32(s.Failed)
	w.u64(uint64(s.CertificateExpires))
	if s.Name != "" {
		w.text(s.Name)
		w.u64(s.Buckets)
		w.u32(s.BucketsSince)
		w.u32(s.BucketsUntil)
		if s.Copies != "" || s.IsBuiltIn || s.Settings != "" {
			w.text(s.Copies)
		}
		if s.IsBuiltIn {
			w.u8(1)
			w.u64(s.DiskUsed)
			w.u64(s.DiskFree)
		} else if s.Settings != "" {
			w.u8(0)
		}
		if s.Settings != "" {
			w.text(s.Settings)
		}
	}
	w.end(item)
	return w.done(len(b), "gateway status")
}

func (s *GatewayStatus) read(r reader) error {
	*s = GatewayStatus{
		Address: r.text(), Backend: r.text(), Problem: r.text(), Warning: r.text(),
		Requests: r.u32(), Failed: r.u32(), CertificateExpires: iam.Time(r.u64()),
	}
	if r.rest != "" {
		s.Name, s.Buckets, s.BucketsSince, s.BucketsUntil = r.text(), r.u64(), r.u32(), r.u32()
	}
	if r.rest != "" && s.Name != "" {
		s.Copies = r.text()
	}
	if r.rest != "" && s.Name != "" && r.u8() == 1 {
		s.IsBuiltIn = true
		s.DiskUsed, s.DiskFree = r.u64(), r.u64()
	}
	if r.rest != "" && s.Name != "" {
		s.Settings = r.text()
	}
	return r.err("gateway status")
}

// NextGatewayStatus reads the next item of a frame of TypeGatewayStatus.
func (it *Items) NextGatewayStatus(s *GatewayStatus) (bool, error) { return it.next(s) }
