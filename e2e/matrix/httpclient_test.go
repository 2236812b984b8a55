package matrix

import (
	"io"
	"net/http"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// withoutWriteTo avoids a race in smithy-go before 1.31.2, which matters because the tests do not retry. The SDK closes a request's body when the
// response begins, and WriteTo then fails with io.EOF. If net/http is still checking the body's length, it closes the connection.
type withoutWriteTo struct{ aws.HTTPClient }

func (c withoutWriteTo) Do(r *http.Request) (*http.Response, error) {
	if r.ContentLength > 0 {
		r.Body = struct{ io.ReadCloser }{r.Body}
	}
	return c.HTTPClient.Do(r)
}

func TestARequestBodyCanBeDrainedAfterTheResponse(t *testing.T) {
	var body io.Reader
	respond := smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
		body = r.Body
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	})
	client := iam.New(iam.Options{
		Region: "us-east-1", BaseEndpoint: aws.String("http://127.0.0.1"), HTTPClient: withoutWriteTo{respond},
		Credentials: credentials.NewStaticCredentialsProvider("key", "secret", ""),
	})
	if _, err := client.DeleteUser(t.Context(), &iam.DeleteUserInput{UserName: aws.String(nobody)}); err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(io.Discard, body); err != nil {
		t.Errorf("net/http would close the connection: %v", err)
	}
}
