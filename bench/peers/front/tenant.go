package front

import (
	"context"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
)

// addTenant creates an account with limits and a bucket, and returns its root user's route to that bucket.
func (s *Site) addTenant(ctx context.Context, way Route, name string, limits portable.Limits) (Route, error) {
	store, err := s.connect(s.Store)
	if err != nil {
		return Route{}, err
	}
	made, _, err := client.Do(ctx, store, v1.CreateAccount, v1.AccountChange{Name: &name, Limits: &limits})
	if err == nil {
		_, err = client.Change(ctx, store, v1.AssignBucket, v1.Owner{Account: made.ID}, v1.BucketName.Is(name))
	}
	way.Name, way.bucket, way.as = name, name, sigv4.Credentials{AccessKeyID: made.Key, Secret: made.Secret}
	return way, err
}

// connect returns a client of the root user, with connections of its own.
func (s *Site) connect(endpoint string) (*client.Client, error) {
	return client.New(client.Config{
		Endpoint: endpoint, CABundle: s.storeCA,
		Credentials: client.Credentials{AccessKeyID: string(s.Root.AccessKeyID), SecretAccessKey: s.Root.Secret},
	})
}
