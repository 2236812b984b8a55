package dev

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// administrator is the user of a new store that comes with an S3 server. People sign in as this user and
// not as the root user, who can share no links.
const administrator = "admin"

// unfinished is the file in the data directory that says that the first start of such a store has not come
// to its end yet. If it was broken off, the next start goes on with it.
func (c *Config) unfinished() string { return filepath.Join(c.Dir, "unfinished") }

// furnish makes the administrator of a new store, and what there is to see in it. It returns the name and the
// generated secret to sign in with, nothing if they are no longer valid.
func (c *Config) furnish(ctx context.Context, node *cluster.Node, authorizer *sidecar.Authorizer, api, s3 string) (client.Credentials, error) {
	_, err := os.Stat(c.unfinished())
	if err == nil {
		err = c.begin(ctx, node, api, s3)
	} else if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err == nil && c.Sample {
		err = refuse(ctx, node, authorizer, s3)
	}
	if err != nil {
		return client.Credentials{}, err
	}
	return generatedKey(node, administrator)
}

// begin fills a new store, or goes on where an earlier start was broken off.
func (c *Config) begin(ctx context.Context, node *cluster.Node, api, s3 string) error {
	root, err := keyOf(node, iam.KindRoot, "")
	if err != nil {
		return err
	}
	store, err := client.New(client.Config{Endpoint: api, Credentials: root, Timeout: startTime, UserAgent: "doorward/" + c.Version})
	if err != nil {
		return err
	}
	if c.Sample {
		if err := (&sample{store, root, s3}).fill(ctx); err != nil {
			return fmt.Errorf("add sample data to the new store: %w", err)
		}
	}
	if err := makeUser(ctx, store, administrator); err != nil {
		return err
	}
	if _, err := store.AttachPolicy(ctx, client.UserNamed(administrator), "arn:aws:iam::aws:policy/administrator"); err != nil {
		return err
	}
	return os.Remove(c.unfinished())
}

// makeUser makes a user who signs with the name and a generated secret, if there is none.
func makeUser(ctx context.Context, store *client.Client, name string) error {
	_, _, err := client.Do(ctx, store, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: name, SecretKey: generateSecret()}})
	if errors.Is(err, &client.Error{Code: iam.EntityAlreadyExists}) {
		return nil
	}
	return err
}

// generateSecret returns a secret of letters and digits alone, so that a double click selects all of it. Secrets
// need a digit.
func generateSecret() string { return rand.Text()[:16] + "0" + strings.ToLower(rand.Text()[:16]) }

// generated is the form of those secrets. No other part of Doorward generates such, and nobody chooses one.
var generated = regexp.MustCompile(`^[A-Z2-7]{16}0[a-z2-7]{16}$`)

// generatedKey returns the name and secret key that makeUser gave a user, nothing if they are no longer valid. A
// secret that somebody has set since is not for a terminal.
func generatedKey(node *cluster.Node, name string) (client.Credentials, error) {
	key, err := keyOf(node, iam.KindUser, name)
	if err != nil || !generated.MatchString(key.SecretAccessKey) {
		return client.Credentials{}, err
	}
	return key, nil
}

// keyOf returns a valid access key of the root user, or the name and secret key of a user, as the store has it.
func keyOf(node *cluster.Node, kind iam.Kind, name string) (client.Credentials, error) {
	now := iam.At(time.Now())
	for key := range node.View().KeysOf(iam.Ref{Account: node.View().Store().Account, Kind: kind, Name: name}) {
		if key.Status != iam.Active || key.Expires != 0 && key.Expires <= now || key.Password != (kind == iam.KindUser) {
			continue
		}
		secret, err := node.OpenSecret(key.ID, key.Secret)
		if err != nil {
			return client.Credentials{}, fmt.Errorf("access key %s: %w", key.ID, err)
		}
		return client.Credentials{AccessKeyID: string(key.ID), SecretAccessKey: string(secret), Source: "the store"}, nil
	}
	return client.Credentials{}, nil
}
