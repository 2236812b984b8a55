package front

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// OwnBuckets is the number of buckets that the user [Owner] can see.
const OwnBuckets = 10

// The users who list buckets. Reader sees all buckets, and Owner sees [OwnBuckets].
const (
	Reader = "reader"
	Owner  = "owner"
)

const few = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"*"},` +
	`{"Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::bucket-00000?"}]}`

// Fill creates buckets on versitygw up to the given total. It also creates [Reader], [Owner] and the given number of other users,
// and returns a client of the store.
func (s *Site) Fill(ctx context.Context, buckets, users int) (*client.Client, error) {
	for n := range buckets - 1 { // versitygw already has one
		if err := os.Mkdir(filepath.Join(s.dir, "data", Bucket(n)), 0o700); err != nil {
			return nil, err
		}
	}
	store, err := client.New(client.Config{
		Endpoint: s.Store, Credentials: client.Credentials{AccessKeyID: string(s.Root.AccessKeyID), SecretAccessKey: s.Root.Secret}, Timeout: time.Minute,
	})
	if err != nil {
		return nil, err
	}
	listing := []portable.User{
		{Name: Reader, Secret: backend.Secret + "-1A", Policies: []string{"readwrite"}},
		{Name: Owner, Secret: backend.Secret + "-1A", Inline: []portable.Inline{{Name: "few", Document: few}}},
	}
	return store, Import(ctx, store, append(listing, Users("user", users)...))
}

// Bucket returns the name of the n-th bucket.
func Bucket(n int) string { return fmt.Sprintf("bucket-%06d", n) }

// Import creates users in a store.
func Import(ctx context.Context, store *client.Client, users []portable.User) error {
	d := portable.Document{Format: portable.Format, Users: users}
	for _, step := range d.Steps(1000, 100<<10) {
		if _, _, err := client.Do(ctx, store, v1.Import, portable.Import{Document: step}); err != nil {
			return err
		}
	}
	return nil
}

// Users returns users without permissions.
func Users(prefix string, count int) []portable.User {
	list := make([]portable.User, count)
	for n := range list {
		list[n].Name = fmt.Sprintf("%s-%06d", prefix, n)
	}
	return list
}

// ListBuckets lists the buckets as a user through a route, and returns their number. A route that bypasses Doorward always uses
// the S3 server's own key.
func (s *Site) ListBuckets(ctx context.Context, way Route, user string) (int, error) {
	as := way.as
	if as == s.Root {
		as = sigv4.Credentials{AccessKeyID: iam.AccessKeyID(user), Secret: backend.Secret + "-1A"}
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, way.url+"/", nil)
	if err == nil {
		err = sigv4.Sign(r, as, "us-east-1", sigv4.S3, sigv4.HexBody(nil), iam.At(time.Now()))
	}
	if err != nil {
		return 0, err
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %.300s", way.Name, answer.Status, body)
	}
	return bytes.Count(body, []byte("<Bucket>")), err
}
