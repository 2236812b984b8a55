package minio

import (
	"strings"
	"testing"
)

func TestAnInvalidBodyIsNotQuoted(t *testing.T) {
	r := Request{Body: []byte(`{"secretKey": "a\uZZZZ"}`)}
	if err := r.decode(new(struct{ SecretKey string })); err == nil || strings.Contains(err.Error(), "ZZ") {
		t.Errorf("got %v", err)
	}
}
