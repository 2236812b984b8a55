package sidecar

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/protocol"
)

// A listing answers what single questions about each context of each bucket would.
func TestAListingAnswersAsSingleQuestionsDo(t *testing.T) {
	t.Parallel()
	s := serve(t)
	const others iam.AccountID = "111111111111"
	random := rand.New(rand.NewPCG(38, 38))
	pick := func(of ...string) string { return of[random.IntN(len(of))] }
	statement := func(more string) string {
		return fmt.Sprintf(`{"Effect":%q,"Action":%q,"Resource":%q%s}`, pick("Allow", "Allow", "Allow", "Deny"),
			pick("s3:*", "s3:ListAllMyBuckets", "s3:ListBucket", "s3:Get*", "s3:PutObject"),
			"arn:aws:s3:::"+pick("*", "b*", "b1*", "b2", "b3/*", "b4/${aws:username}/*"),
			more+pick("", "", `,"Condition":{"StringLike":{"s3:prefix":"a/*"}}`, `,"Condition":{"StringEquals":{"s3:ExistingObjectTag/class":"open"}}`))
	}
	var names []string
	for n := range 100 {
		names = append(names, fmt.Sprint("b", n))
		bucket := iam.Bucket{Name: names[n], Account: iam.AccountID(pick(string(iam.FirstAccount), string(others)))}
		if n%3 == 0 {
			bucket.Policy = document(statement(`,"Principal":"*"`))
		}
		if n%5 != 0 {
			s.store.Write(iam.Change{Bucket: &bucket})
		}
	}
	contexts := []protocol.Context{{Action: "s3:ListAllMyBuckets"}, {Action: "s3:ListBucket"}, {Action: "s3:GetBucketLocation"}, {Action: "s3:GetObject", Resource: "/*"}, {Action: "s3:PutObject", Resource: "/*"}}
	shown := 0
	for user := range 20 {
		id := fmt.Sprint("AKIAUSER", user)
		s.key(s.user(fmt.Sprint("user", user), document(statement(""), statement("")), document(statement(""))).Ref(), id)
		s.caughtUp(s.auth)
		var want []bool
		for _, name := range names {
			verify := s.attested(cred(id))
			for _, c := range contexts {
				verify.Contexts = append(verify.Contexts, protocol.Context{Action: c.Action, Resource: "arn:aws:s3:::" + name + c.Resource})
			}
			answers, err := s.client.Verify(t.Context(), &verify)
			if err != nil {
				t.Fatal(err)
			}
			may := func(a protocol.Answer) bool { return a.Decision != protocol.Deny }
			if want = append(want, may(answers[0]) && slices.ContainsFunc(answers[1:], may)); want[len(want)-1] {
				shown++
			}
		}
		before := s.auth.Refusals(1)
		for _, use := range s.auth.ActionsUsed(100) {
			if use.Action != "s3:ListAllMyBuckets" {
				t.Errorf("questions about a list count as a use of %s", use.Action)
			}
		}
		listing := protocol.Listing{Verify: s.attested(cred(id), contexts...), Names: names}
		if answer, err := s.client.Listing(t.Context(), &listing); err != nil || !slices.Equal(answer.Seen, want) {
			t.Errorf("user %d sees %+v, %v, want %v", user, answer, err, want)
		}
		if used := s.auth.ActionsUsed(100); len(used) > 0 {
			t.Errorf("a list counts as a use of %+v", used)
		}
		if after := s.auth.Refusals(1); !slices.Equal(before, after) {
			t.Errorf("what a list leaves out was remembered as refused: %+v", after)
		}
		listing.Verify.Signature[0]++
		if answer, err := s.client.Listing(t.Context(), &listing); err != nil || answer.Code != string(iam.SignatureDoesNotMatch) || answer.Seen != nil {
			t.Errorf("a forged signature: %+v, %v", answer, err)
		}
	}
	if shown == 0 || shown == 20*len(names) {
		t.Errorf("%d of %d buckets are seen", shown, 20*len(names))
	}
}

func TestAListingIsForThoseWhoMayVerify(t *testing.T) {
	t.Parallel()
	s := serve(t, func(c *ServerConfig) { c.Users = map[protocol.Type][]int{protocol.TypeVerify: {1 << 20}} })
	_, err := s.connect(t, client.Config{}).Listing(t.Context(), &protocol.Listing{Names: []string{"b"}})
	if err == nil || err.Error() != "sidecar rejected the request (100): this user is not allowed to send this type of request; see users and the related lists in the sidecar's settings" {
		t.Errorf("got %v", err)
	}
}
