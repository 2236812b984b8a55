package gateway

import (
	"context"
	"encoding/hex"
	"net/http"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

// SeesBuckets implements [Sidecar].
func (s Socket) SeesBuckets(ctx context.Context, q *sidecar.Attested, names []string, d *sidecar.Decision) []bool {
	*d = sidecar.Decision{}
	seen := make([]bool, 0, len(names))
	for part := range slices.Chunk(names, protocol.MaxNames) {
		answer, err := s.list(ctx, q, part)
		switch {
		case err != nil:
			*d = sidecar.Decision{Refusal: s.mapSidecarError(ctx, err)}
			return nil
		case answer.Status != http.StatusOK:
			*d = sidecar.Decision{Refusal: newS3Error(iam.Code(answer.Code), int(answer.Status), answer.Message)}
			return nil
		}
		if answer.Cutoff != 0 {
			d.BucketCutoff = iam.Time(answer.Cutoff)
			if d.Unrecorded == nil {
				d.Unrecorded = make([]bool, len(names))
			}
			copy(d.Unrecorded[min(len(seen), len(names)):], answer.Unrecorded)
		}
		seen = append(seen, answer.Seen...)
	}
	return seen
}

func (s Socket) list(ctx context.Context, q *sidecar.Attested, names []string) (protocol.ListingAnswer, error) {
	listing, err := listingOf(q, names)
	if err != nil {
		return protocol.ListingAnswer{}, err
	}
	return s.Client.Listing(ctx, listing)
}

func listingOf(q *sidecar.Attested, names []string) (*protocol.Listing, error) {
	claim := &q.Claim
	listing := &protocol.Listing{Names: names, Backend: q.Backend, Verify: protocol.Verify{
		AccessKey: string(claim.AccessKeyID), Token: claim.Token, StringToSign: claim.StringToSign, Presigned: claim.Presigned,
		Expires: uint32(claim.Expires), Payload: claim.Payload, Remote: q.Remote.String(), TLS: tlsOf(q.Secure, q.TLSVersion), Contexts: q.Contexts,
	}}
	_, err := hex.Decode(listing.Verify.Signature[:], []byte(claim.Signature))
	return listing, err
}
