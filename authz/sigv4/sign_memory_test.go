package sigv4

import (
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

func signWithFields(t *testing.T, by *Signer, fields int) *http.Request {
	t.Helper()
	r, err := http.NewRequest(http.MethodPut, "http://s3.example.com/bucket/key", nil)
	if err != nil {
		t.Fatal(err)
	}
	for n := range fields {
		r.Header.Set(fmt.Sprint("X-Amz-Meta-Field-", n), "private")
	}
	if err := by.Sign(r, UnsignedPayload, iam.At(time.Unix(1_800_000_000, 0))); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestASignatureRetainsNothingOfAnEarlierRequest(t *testing.T) {
	by := NewSigner(Credentials{AccessKeyID: "key", Secret: "secret"}, "us-east-1", S3)
	first := signWithFields(t, by, 0)
	want := strings.Clone(fmt.Sprint(first.Header))
	for _, fields := range []int{1, 28, 29, 30, 60} {
		signWithFields(t, by, fields)
		if memory := outgoings.Get().(*outgoing); !reflect.ValueOf(*memory).IsZero() {
			t.Errorf("after %d fields, the pool has %v", fields, *memory)
		}
		if next := signWithFields(t, by, 0); fmt.Sprint(next.Header) != want || fmt.Sprint(first.Header) != want {
			t.Errorf("after %d fields, the first request has %v and the next %v, want %s", fields, first.Header, next.Header, want)
		}
	}
}

func TestAddingToASignedFieldChangesNoOther(t *testing.T) {
	r := signWithFields(t, NewSigner(Credentials{AccessKeyID: "key", Secret: "secret"}, "us-east-1", S3), 0)
	for name := range r.Header {
		r.Header.Add(name, "added")
	}
	for name, values := range r.Header {
		if len(values) != 2 || values[0] == "added" {
			t.Errorf("%s has the values %q", name, values)
		}
	}
}
