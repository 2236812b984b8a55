package s3

import "github.com/doorward/doorward/iam"

// The headers in which a client specifies the account that must own the bucket, and the bucket of a copy's source.
const (
	ExpectedOwner       = "X-Amz-Expected-Bucket-Owner"
	ExpectedSourceOwner = "X-Amz-Source-Expected-Bucket-Owner"
)

// InvalidBucketOwner is the code for an expected owner that is not an account number.
const InvalidBucketOwner iam.Code = "InvalidBucketOwnerAWSAccountID"

// noteExpectedOwner retains the value of a header or parameter that specifies an owner.
func (r *Result) noteExpectedOwner(name, value string) {
	switch {
	case equalFold(name, "x-amz-expected-bucket-owner"):
		r.ExpectedOwners = append(r.ExpectedOwners, value)
	case equalFold(name, "x-amz-source-expected-bucket-owner"):
		r.ExpectedSourceOwners = append(r.ExpectedSourceOwners, value)
	}
}

// CheckOwner compares a bucket's owner with each value of a header. Call it only for an allowed request, because the result
// reveals the owner.
func CheckOwner(header string, expected []string, owner iam.AccountID) *iam.Error {
	for _, text := range expected {
		switch account := iam.AccountID(text); {
		case !account.Valid():
			return iam.Errorf(InvalidBucketOwner, "%s is %.40q; it must be an account number, which has 12 digits.", header, text)
		case account != owner:
			return iam.Errorf(iam.AccessDenied, "The bucket does not belong to account %s, which %s specifies.", account, header)
		}
	}
	return nil
}
