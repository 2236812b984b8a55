package bucket

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/publicaccess"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// publicRead is a policy for everybody.
const publicRead = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}]}`

// FuzzABlockKeepsThePolicy: the owner gets the policy back, and sidecars get it with one statement
// more.
func FuzzABlockKeepsThePolicy(f *testing.F) {
	f.Add(publicRead, byte(15))
	f.Add(strings.NewReplacer("[{", "{", "}]", "}").Replace(publicRead), byte(8))
	f.Add(`{"Id":"[{\"Statement\":[", "Statement" : [ `+publicRead[strings.Index(publicRead, "[")+1:], byte(4))
	f.Fuzz(func(t *testing.T, document string, bits byte) {
		written, err := policy.Parse([]byte(document), policy.Resource)
		if err != nil || strings.Contains(document, publicaccess.Sid) {
			return
		}
		block := &PublicAccess{BlockPublicAcls: bits&1 > 0, IgnorePublicAcls: bits&2 > 0, BlockPublicPolicy: bits&4 > 0, RestrictPublicBuckets: bits&8 > 0}
		b, c := Bucket{Bucket: iam.Bucket{Name: "photos", Account: iam.FirstAccount}}, new(call.Call)
		c.View = state.Empty()
		if err := SetPolicy(c, &b, document, block); err != nil {
			t.Fatalf("%s: %v", document, err)
		}
		told, err := policy.Parse([]byte(b.Policy), policy.Resource)
		if err != nil || len(told.Statements) != len(written.Statements)+1 {
			t.Fatalf("%s became %s: %v", document, b.Policy, err)
		}
		own, kept := OwnPolicy(b.Policy)
		if !reflect.DeepEqual(kept, block) {
			t.Errorf("the block %+v became %+v", block, kept)
		}
		var before, after map[string]any
		if json.Unmarshal([]byte(document), &before) != nil || json.Unmarshal([]byte(own), &after) != nil {
			t.Fatalf("%s became %s", document, own)
		}
		if one, is := before["Statement"].(map[string]any); is {
			before["Statement"] = []any{one}
		} else if own != document {
			t.Errorf("%s became %s", document, own)
		}
		if !reflect.DeepEqual(before, after) {
			t.Errorf("%s became %s", document, own)
		}
	})
}
