package s3

// QuotaUse is what an operation adds to the usage that quotas limit. The zero value is undeclared.
type QuotaUse uint8

const (
	AddsNothing      QuotaUse = iota + 1
	AddsObject                // one object, and the bytes of the body
	AddsCopy                  // one object, and bytes that the request does not declare
	AddsPart                  // the bytes of the body
	AddsUnknownBytes          // bytes that the request does not declare, or that later requests send
	CompletesObject           // one object, whose bytes were counted as parts
	AddsBucket
)

// QuotaUse returns what the operation adds to a quota.
func (o Operation) QuotaUse() QuotaUse {
	if o == 0 || int(o) >= len(operations) {
		return AddsNothing
	}
	return operations[o].quota
}
