package iam

// Flag is something that holds for the whole store while it has the record.
type Flag string

const (
	// FlagSharedBuckets lets every account use the buckets that nobody owns, at S3 servers that ask about one action at a
	// time. Stores that had tenants before feature level 10 begin with it.
	FlagSharedBuckets Flag = "shared-buckets"
	// FlagLimits is there while anything is [Limited], and may stay longer. Sidecars of released builds look for no limits without it.
	FlagLimits Flag = "limits"
)
