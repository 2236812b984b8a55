package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/doorward/doorward/internal/textfile"
)

// containerVariable names the endpoint of `doorward exec --renew` or `doorward creds serve`.
const containerVariable = "AWS_CONTAINER_CREDENTIALS_FULL_URI"

// hasLocalContainer reports whether the environment names a container credentials endpoint on loopback. Other endpoints have the
// credentials of a cloud provider, and are not called.
func hasLocalContainer(getenv func(string) string) bool {
	u, err := url.Parse(getenv(containerVariable))
	return err == nil && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}

// fromContainer requests credentials from that endpoint, and follows no redirect. Source: AWS SDKs and Tools Reference Guide,
// "Container credential provider".
func fromContainer(ctx context.Context, getenv func(string) string) (Credentials, error) {
	token := getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN")
	if file := getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); file != "" {
		text, err := textfile.Read(file, 1<<20)
		if err != nil {
			return Credentials{}, fmt.Errorf("read the token of %s: %w", containerVariable, err)
		}
		token = strings.TrimSpace(string(text))
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, getenv(containerVariable), nil)
	if err != nil {
		return Credentials{}, fmt.Errorf("%s: %w", containerVariable, err)
	}
	request.Header.Set("Authorization", token)
	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		return Credentials{}, fmt.Errorf("%s: %w", containerVariable, err)
	}
	defer response.Body.Close()
	return parseContainerResponse(response.StatusCode, response.Body)
}

func parseContainerResponse(status int, body io.Reader) (Credentials, error) {
	var answer struct {
		AccessKeyID, SecretAccessKey, Token, Message string
		Expiration                                   time.Time
	}
	err := json.NewDecoder(io.LimitReader(body, 1<<20)).Decode(&answer) // the error could quote a secret
	if err != nil || status != http.StatusOK || answer.AccessKeyID == "" || answer.SecretAccessKey == "" {
		return Credentials{}, fmt.Errorf("%s returned no credentials: HTTP status %d %q", containerVariable, status, answer.Message)
	}
	return Credentials{
		AccessKeyID: answer.AccessKeyID, SecretAccessKey: answer.SecretAccessKey, SessionToken: answer.Token,
		Source: containerVariable, Expires: answer.Expiration,
	}, nil
}
