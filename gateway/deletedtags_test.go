package gateway

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

func TestADeletedKeyHasNoTags(t *testing.T) {
	t.Parallel()
	as := user(t, "deleted-key-reader", everything+`},
		{"Effect":"Deny","Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/class":"secret"}}`)
	for _, row := range []struct {
		name, code string
		head, want int
	}{
		{"the key is deleted", "MethodNotAllowed", 404, 404},
		{"the object exists", "MethodNotAllowed", 200, 403},
		{"the server fails", "MethodNotAllowed", 500, 403},
		{"a proxy responds", "", 404, 403},
	} {
		front := front(t, &server{answer: func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Path != "/bucket/k":
			case r.URL.Query().Has("tagging"):
				w.WriteHeader(http.StatusMethodNotAllowed)
				fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", row.code)
			default:
				w.WriteHeader(row.head)
			}
		}})
		if status, text := send(t, request(t, as, "GET", front, "/bucket/k", sigv4.UnsignedPayload, nil)); status != row.want {
			t.Errorf("%s: %d %s, want %d", row.name, status, text, row.want)
		}
	}
}
