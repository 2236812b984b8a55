package iam

// Flag is a store-wide option that is set while its record exists.
type Flag string

const (
	// FlagSharedBuckets lets every account use buckets without an owner, on S3 servers that authorize one action at a time. It
	// is initially set in stores that had tenants before feature level 10.
	FlagSharedBuckets Flag = "shared-buckets"
	// FlagLimits is set while any [Limited] record exists, and may stay set longer. Without it, sidecars of released builds
	// ignore limits.
	FlagLimits Flag = "limits"
)
