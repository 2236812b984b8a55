package access

// Use is an S3 action on a bucket or, if On is "/*", on its objects.
type Use struct{ Action, On string }

// Shows lists the uses that make a bucket appear in a caller's bucket list. The caller needs the first use and one of the
// others. The first use indicates that the bucket belongs to the caller's account: no sensible bucket policy grants it to
// another account.
var Shows = []Use{
	{"s3:ListAllMyBuckets", ""}, {"s3:ListBucket", ""}, {"s3:GetBucketLocation", ""}, {"s3:GetObject", "/*"}, {"s3:PutObject", "/*"},
}
