package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestABucketChangesItsAccountOnlyWithoutAccessFromOutside(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("app")
	next := string(w.accountOf(w.withAccount("physics")))
	assign := func(account string) answer {
		return w.json(w.root, "PUT", "/v1/buckets/photos", `{"account":"`+account+`"}`)
	}
	w.s3(w.root, "PUT", "/photos", "")
	const everyoneIf = `"Effect":"Allow","Principal":"*","Condition":`
	for elements, isAccepted := range map[string]bool{
		`"Effect":"Allow","Principal":{"AWS":"` + home + `user/app"}`:                            false,
		`"Effect":"Allow","Principal":"*"`:                                                       false,
		`"Effect":"Allow","Principal":{"AWS":["` + next + `","111122223333"]}`:                   false,
		`"Effect":"Allow","Principal":{"AWS":"` + next + `"}`:                                    true,
		`"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::` + next + `:user/next"}`:             true,
		everyoneIf + `{"StringEquals":{"aws:PrincipalAccount":"` + next + `"}}`:                  true,
		everyoneIf + `{"StringEquals":{"aws:PrincipalAccount":["` + next + `","111122223333"]}}`: false,
		everyoneIf + `{"StringNotEquals":{"aws:PrincipalAccount":"` + next + `"}}`:               false,
		everyoneIf + `{"StringEquals":{"aws:ResourceAccount":"` + next + `"}}`:                   false,
		`"Effect":"Deny","Principal":"*"`:                                                        true,
	} {
		w.want(w.s3(w.root, "PUT", "/photos?policy", minioDocument(`{`+elements+`,"Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}`)), 204, "")
		w.want(assign(string(account)), 200, "")
		a := assign(next)
		b, _ := w.store.View().Bucket("photos")
		if a.status == 200 != isAccepted || string(b.Account) == next != isAccepted || !isAccepted && !strings.Contains(a.message, "bucket policy get photos --account 000000000000") {
			t.Errorf("%s: %s, now in %s", elements, a.body, b.Account)
		}
		moved := *b
		moved.Account = account
		w.putOldRecords(iam.Change{Bucket: &moved})
	}
}
