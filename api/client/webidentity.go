package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/doorward/doorward/internal/textfile"
)

// assumeWithWebIdentity exchanges the OpenID Connect token in a file for a session at any STS
// endpoint. The call is unsigned, and follows no redirect.
func assumeWithWebIdentity(ctx context.Context, endpoint, role, sessionName, tokenFile string) (Credentials, error) {
	text, err := textfile.Read(tokenFile, 1<<20)
	if err != nil {
		return Credentials{}, fmt.Errorf("read the web identity token: %w", err)
	}
	token := string(bytes.TrimSpace(text))
	if token == "" {
		return Credentials{}, fmt.Errorf("the web identity token file %s is empty", tokenFile)
	}
	status, body, err := postForm(ctx, endpoint, form("Action", "AssumeRoleWithWebIdentity", "Version", stsService.version,
		"RoleArn", role, "RoleSessionName", cmp.Or(sessionName, "doorward"), "WebIdentityToken", token))
	var creds Credentials
	if err == nil {
		creds, err = parseSession(status, bytes.ReplaceAll(body, []byte(token), []byte("TOKEN"))) // an error may quote the token
	}
	if err != nil {
		return Credentials{}, fmt.Errorf("AssumeRoleWithWebIdentity at %s: %w", endpoint, err)
	}
	creds.Source = "the web identity token in " + tokenFile
	return creds, nil
}

func postForm(ctx context.Context, endpoint string, values url.Values) (status int, body []byte, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, strings.NewReader(values.Encode()))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		return 0, nil, fmt.Errorf("%w%s", err, describeProxy(request))
	}
	defer response.Body.Close()
	body, err = io.ReadAll(io.LimitReader(response.Body, 1<<20))
	return response.StatusCode, body, err
}

// parseSession returns the credentials in a response of STS, or the error in it.
func parseSession(status int, body []byte) (Credentials, error) {
	if status != http.StatusOK {
		if rejected := (&Error{Status: status}); rejected.readXML(body) {
			return Credentials{}, rejected
		}
		return Credentials{}, fmt.Errorf("HTTP status %d", status)
	}
	var session Session
	err := decodeResult(body, &session)
	creds := session.Credentials("")
	if err == nil {
		creds.Expires, err = time.Parse(time.RFC3339, session.Expiration)
	}
	if err != nil || creds.AccessKeyID == "" || creds.SecretAccessKey == "" {
		return Credentials{}, errors.New("the response has no session credentials with an expiration")
	}
	return creds, nil
}
