package clients

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/doorward/doorward/authz/s3"
)

// droppedHeaders has the reason for each header of a write that the gateway does not forward.
var droppedHeaders = map[string]string{
	"Content-Length": "it is set for the forwarded body",
	"Content-Range":  "PutObject rejects it unless it covers the whole body, and a part has its own number",
	"X-Amz-Object-Lock-Event-Hold-Duration-Years": "the request is rejected",
	"X-Amz-Sdk-Checksum-Algorithm":                "it only names the checksum that another header or the trailer has",
	"X-Amz-Copy-Source":                           "it is forwarded as it was authorized",
	"X-Amz-Expected-Bucket-Owner":                 "the gateway checks it against the store",
	"X-Amz-Source-Expected-Bucket-Owner":          "the gateway checks it against the store",
}

// listModelHeaders returns the headers that the SDK sends for an operation if its input has every simple field.
func listModelHeaders(t *testing.T, operation string) (method string, header http.Header) {
	errCaptured := errors.New("captured")
	capture := middleware.BuildMiddlewareFunc("capture",
		func(_ context.Context, in middleware.BuildInput, _ middleware.BuildHandler) (out middleware.BuildOutput, m middleware.Metadata, _ error) {
			r := in.Request.(*smithyhttp.Request)
			method, header = r.Method, r.Header
			return out, m, errCaptured
		})
	client := sdk.New(sdk.Options{Region: "us-east-1", BaseEndpoint: aws.String("http://127.0.0.1:1"), APIOptions: []func(*middleware.Stack) error{
		func(stack *middleware.Stack) error {
			_, _ = stack.Initialize.Remove("OperationInputValidation")
			return stack.Build.Add(capture, middleware.Before)
		},
	}})
	call := reflect.ValueOf(client).MethodByName(operation)
	if !call.IsValid() {
		return "", nil
	}
	input := reflect.New(call.Type().In(1).Elem())
	for _, field := range input.Elem().Fields() {
		fillSimpleField(field)
	}
	if err := call.Call([]reflect.Value{reflect.ValueOf(t.Context()), input})[1].Interface().(error); !errors.Is(err, errCaptured) {
		t.Errorf("%s: %v", operation, err)
	}
	return method, header
}

func fillSimpleField(field reflect.Value) {
	for _, value := range []any{new("CRC32"), new(true), new(int32(1)), new(int64(1)), new(time.Now()), "CRC32"} {
		v := reflect.ValueOf(value)
		if field.CanSet() && (v.Type() == field.Type() || v.Kind() == reflect.String && field.Kind() == reflect.String) {
			field.Set(v.Convert(field.Type()))
		}
	}
}

func TestEachHeaderOfAWriteIsForwardedOrHasAReason(t *testing.T) {
	// The preconditions and ranges of HTTP.
	all := []string{"If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since", "If-Range", "Range", "Content-Range", "Content-Length"}
	for o := s3.Operation(1); o < s3.NumOperations; o++ {
		if method, header := listModelHeaders(t, o.Name()); method != http.MethodGet && method != http.MethodHead {
			all = slices.AppendSeq(all, maps.Keys(header))
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)
	for _, name := range all {
		if s3.SendsHeader(name) == (droppedHeaders[name] != "") {
			t.Errorf("%s: forwarded: %t, reason: %q", name, s3.SendsHeader(name), droppedHeaders[name])
		}
	}
	if len(all) < 60 {
		t.Errorf("only these headers were found: %v", all)
	}
}
