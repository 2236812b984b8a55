package setup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cmd/doorward/server"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/textfile"
)

// The users that a run creates. The name of each is also its access key ID.
const (
	adminUser         = "admin"
	newBackupUser     = "doorward-backup"
	defaultBackupUser = "backup" // of the unit, unless backup.env names another
)

const (
	adminPolicy  = "arn:aws:iam::aws:policy/administrator"
	backupPolicy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"doorward:SaveSnapshot","Resource":"*"}]}`
)

const (
	callTimeout = 30 * time.Second
	maxKeyFile  = 1 << 20 // bytes
)

var errNoAdministrator = errors.New("this host has no valid access key for the store: export an administrator's key as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")

// newClient returns a client that connects directly, as the services do.
func (r *run) newClient(endpoint string, key client.Credentials) (*client.Client, error) {
	config := client.Config{Endpoint: endpoint, Credentials: key, Timeout: callTimeout, UserAgent: r.UserAgent, IgnoresProxy: true}
	if !strings.Contains(endpoint, "#") { // otherwise the endpoint pins its certificate
		config.CABundle = r.CA
	}
	return client.New(config)
}

func readKeyFile(path string) (client.Credentials, error) {
	var key server.RootPair
	text, err := textfile.Read(path, maxKeyFile)
	if err == nil {
		err = textfile.JSON(text, &key)
	}
	if err != nil {
		return client.Credentials{}, fmt.Errorf("%s: %w", path, err)
	}
	return client.Credentials{AccessKeyID: key.ID, SecretAccessKey: key.Secret, Source: path}, nil
}

// findKeys returns the access keys that may be an administrator's. The key files may have been moved off the host.
func (r *run) findKeys(ctx context.Context) (keys []client.Credentials) {
	for _, path := range []string{adminKeyFile, cmp.Or(r.server.Init, rootKeyFile)} {
		if key, err := readKeyFile(path); err == nil {
			keys = append(keys, key)
		}
	}
	if key, err := r.Credentials(ctx); err == nil {
		keys = append(keys, key)
	}
	return keys
}

// findValidKey returns the first key that the store accepts, and a client that signs with it.
func (r *run) findValidKey(ctx context.Context, keys ...client.Credentials) (client.Credentials, *client.Client, error) {
	endpoint, err := r.findEndpoint()
	if err != nil {
		return client.Credentials{}, nil, err
	}
	for _, key := range keys {
		store, err := r.newClient(endpoint, key)
		if err != nil {
			return key, nil, err
		}
		err = retryWhileUnavailable(ctx, func() error {
			_, err := client.Get(ctx, store, v1.GetCaller)
			return err
		})
		if _, isUnavailable := errors.AsType[*client.Unavailable](err); err == nil || isUnavailable {
			return key, store, err
		}
	}
	return client.Credentials{}, nil, errNoAdministrator
}

func (r *run) findEndpoint() (string, error) {
	if r.hasNode() {
		return server.LocalEndpoint(&r.server)
	}
	return r.gateway.Store, nil
}

func (r *run) connectAsAdministrator(ctx context.Context) (*client.Client, error) {
	_, store, err := r.findValidKey(ctx, r.findKeys(ctx)...)
	return store, err
}

// provisionStore runs before the gateway starts, so that the access log has its first request.
func (r *run) provisionStore(ctx context.Context) error {
	store, err := r.connectAsAdministrator(ctx)
	if err != nil {
		return err
	}
	if err := r.ensureAdministrator(ctx, store); err != nil {
		return fmt.Errorf("create the user %s: %w", adminUser, err)
	}
	if err := r.ensureBackupUser(ctx, store); err != nil {
		return fmt.Errorf("create the user %s: %w", r.backupUser, err)
	}
	if r.hasAccessLog() {
		if _, err := store.EnableAccessLog(ctx, r.gateway.AccessLog.Bucket); err != nil {
			return fmt.Errorf("turn on the access log (setting access_log.bucket in %s): %w", gatewayFile, err)
		}
	}
	// After a restore, root has put the kept files back.
	if err := execute(ctx, "", "chown", "--no-dereference", backupOwner+":", backupKeyFile, passphraseFile); err != nil {
		return err
	}
	if err := systemctl(ctx, "enable", "--now", backupTimer); err != nil {
		return err
	}
	r.record.IsProvisioned = true
	return r.saveRecord()
}

// ensureAdministrator leaves an existing user of that name unchanged.
func (r *run) ensureAdministrator(ctx context.Context, store *client.Client) error {
	if _, err := client.Get(ctx, store, v1.GetUser, v1.UserName.Is(adminUser)); !errors.Is(err, &client.Error{Code: iam.NoSuchEntity}) {
		return err
	}
	if _, err := os.Lstat(adminKeyFile); err != nil {
		text, _ := json.MarshalIndent(server.RootPair{ID: adminUser, Secret: r.NewSecret()}, "", "  ") // cannot fail: two strings
		if err := (file{path: adminKeyFile, content: append(text, '\n'), owner: "root"}).write(); err != nil {
			return err
		}
	}
	key, err := readKeyFile(adminKeyFile)
	if err != nil {
		return err
	}
	user := v1.NewUserWith{NewUser: v1.NewUser{Name: adminUser, SecretKey: key.SecretAccessKey}, Policies: []iam.ARN{adminPolicy}}
	_, err = client.Change(ctx, store, v1.CreateUser, user)
	return err
}

// ensureBackupUser grants the permission only to a user whose secret key is in backup.key.
func (r *run) ensureBackupUser(ctx context.Context, store *client.Client) error {
	secret, err := textfile.ReadLine(backupKeyFile, maxKeyFile)
	if err != nil {
		return err
	}
	_, err = client.Change(ctx, store, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: r.backupUser, SecretKey: secret}})
	if err != nil && !errors.Is(err, &client.Error{Code: iam.EntityAlreadyExists}) {
		return err
	}
	_, _, err = r.findValidKey(ctx, client.Credentials{AccessKeyID: r.backupUser, SecretAccessKey: secret})
	if errors.Is(err, errNoAdministrator) {
		return fmt.Errorf("a user of that name exists with another secret key: write that key to %[1]s, "+
			"or replace it with `doorward user secret %[2]s --secret-key-file %[1]s`.\n"+
			"If the store was restored, also put the former %[3]s back: a new one does not open earlier backups", backupKeyFile, r.backupUser, passphraseFile)
	}
	if err != nil {
		return err
	}
	_, err = store.PutInline(ctx, client.UserNamed(r.backupUser), "backup", backupPolicy)
	return err
}
