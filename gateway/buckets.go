package gateway

import (
	"context"
	"encoding/hex"
	"errors"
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
	answer, err := s.Client.Listing(ctx, listing)
	if refused, ok := errors.AsType[*protocol.Refusal](err); ok && refused.Reason == protocol.ReasonUnknownType {
		return s.listByParts(ctx, listing)
	}
	return answer, err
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

// listByParts is the fallback for an older sidecar without the Listing message: it authorizes each context of each bucket with Verify.
func (s Socket) listByParts(ctx context.Context, q *protocol.Listing) (protocol.ListingAnswer, error) {
	all, verify := protocol.ListingAnswer{Status: http.StatusOK}, q.Verify
	for part := range slices.Chunk(q.Names, protocol.MaxItems/len(q.Verify.Contexts)) {
		verify.Contexts = nil
		for _, name := range part {
			for _, c := range q.Verify.Contexts {
				c.Resource = "arn:aws:s3:::" + name + c.Resource
				verify.Contexts = append(verify.Contexts, c)
			}
		}
		answers, err := s.Client.Verify(ctx, &verify)
		if err != nil {
			return protocol.ListingAnswer{}, err
		}
		if at := slices.IndexFunc(answers, func(a protocol.Answer) bool { return a.Status == http.StatusServiceUnavailable }); at >= 0 {
			return protocol.ListingAnswer{Status: answers[at].Status, Code: answers[at].Code, Message: answers[at].Message}, nil
		}
		for of := range slices.Chunk(answers, len(q.Verify.Contexts)) {
			may := func(a protocol.Answer) bool { return a.Decision == protocol.Allow || a.Decision == protocol.Need }
			all.Seen = append(all.Seen, may(of[0]) && slices.ContainsFunc(of[1:], may))
		}
	}
	return all, nil
}
