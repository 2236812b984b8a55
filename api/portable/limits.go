package portable

// Limits are the S3 rate limits and quotas of an account, user or bucket. Zero means no limit.
type Limits struct {
	Requests uint64 `json:"requests_per_second,omitempty" audit:"kept"`
	Upload   uint64 `json:"upload_bytes_per_second,omitempty" audit:"kept"`
	Download uint64 `json:"download_bytes_per_second,omitempty" audit:"kept"`

	Storage uint64 `json:"storage_bytes,omitempty" audit:"kept"` // of an account or bucket
	Objects uint64 `json:"objects,omitempty" audit:"kept"`       // of an account or bucket
	Buckets uint64 `json:"buckets,omitempty" audit:"kept"`       // of an account
}
