package setup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/cmd/doorward/server"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
)

// startUnit starts a unit, or restarts it if its settings have changed. A new unit is enabled only after it has started.
func (r *run) startUnit(ctx context.Context, unit string) error {
	verb := "start"
	if slices.Contains(r.record.Restart, unit) {
		verb = "restart"
	}
	isEnabled := systemctl(ctx, "is-enabled", unit) == nil
	if err := systemctl(ctx, verb, unit); err != nil {
		err = describeFailure(ctx, unit, fmt.Errorf("%s does not start", unit))
		if !isEnabled { // systemd would retry forever
			err = errors.Join(err, systemctl(ctx, "stop", unit))
		}
		return err
	}
	r.record.Restart = slices.DeleteFunc(r.record.Restart, func(pending string) bool { return pending == unit })
	if err := r.saveRecord(); err != nil || isEnabled {
		return err
	}
	return systemctl(ctx, "enable", unit)
}

func (r *run) startFirstServer(ctx context.Context) error { return r.startFileServer(ctx, r.Storage) }
func (r *run) startAddedServer(ctx context.Context) error { return r.startFileServer(ctx, r.Added) }

// startFileServer first creates the directories that the server of a shared directory has no permission to create.
func (r *run) startFileServer(ctx context.Context, s Storage) error {
	unit := s.fileServerUnit()
	if s.Shared == "" || isRunning(ctx, unit) {
		return r.startUnit(ctx, unit)
	}
	names := []string{".doorward"}
	if r.hasAccessLog() && s == r.Storage {
		names = append(names, r.gateway.AccessLog.Bucket)
	}
	if err := ensureSharedDirs(s.Shared, sharedOwner, names); err != nil {
		return err
	}
	return r.startUnit(ctx, unit)
}

func (r *run) hasAccessLog() bool { return r.gateway.AccessLog.Bucket != "none" }

func (r *run) startNode(ctx context.Context) error {
	if _, err := os.Stat(membershipFile); err != nil && r.JoinsAsNode && !isRunning(ctx, nodeUnit) {
		args := []string{"join", "--config", serverFile}
		if r.options.Token != "" {
			args = append(args, "--token-file", "-")
		}
		if _, err := readOutputAs(ctx, r.Err, serviceOwner, r.options.Token, append(append(args, "--"), r.Join...)...); err != nil {
			return errors.Join(fmt.Errorf("cannot join the store: %w", err), r.removeRejectedKey(err))
		}
	}
	if err := r.startUnit(ctx, nodeUnit); err != nil {
		return err
	}
	endpoint, err := server.LocalEndpoint(&r.server)
	if err != nil {
		return err
	}
	return r.waitUntilReady(ctx, nodeUnit, endpoint)
}

// removeRejectedKey removes this run's copy of an encryption key that belongs to another store, so that the next run can
// install the right one. The original stays.
func (p *plan) removeRejectedKey(joinErr error) error {
	path := p.server.EncryptionKey.File
	isNewCopy := slices.ContainsFunc(p.files, func(f file) bool { return f.path == path })
	if !isNewCopy || !strings.Contains(joinErr.Error(), cluster.ErrRootKey.Error()) { // the output of another process
		return nil
	}
	return os.Remove(path)
}

func (r *run) startGateway(ctx context.Context) error {
	if r.hasNode() && followsOtherStore(r.gateway.State, r.server.Data) {
		return fmt.Errorf("the gateway belongs to another store than this host's node: stop %s, and move its state directory %s away", gatewayUnit, r.gateway.State)
	}
	start := r.startUnit
	if !r.hasGatewayJoined {
		start = r.startWithToken
	}
	if err := start(ctx, gatewayUnit); err != nil {
		return err
	}
	if err := setToken(""); err != nil { // also after an interrupted run
		return err
	}
	if err := r.recordGatewayToken(); err != nil {
		return err
	}
	// A gateway is ready even if it cannot use the store's API, or does not trust its certificate.
	if err := executeAs(ctx, serviceOwner, "", "gateway", "--check", "--config", gatewayFile); err != nil {
		return fmt.Errorf("%s: %w", gatewayFile, err)
	}
	if r.gateway.HTTP == "" {
		return nil
	}
	return r.waitUntilReady(ctx, gatewayUnit, r.formatURL(r.gateway.HTTP, false))
}

// followsOtherStore reports whether a gateway has a certificate from an authority that a node does not have.
func followsOtherStore(state, data string) bool {
	gateway, gatewayErr := pki.FilesIn(state).Trust()
	node, nodeErr := pki.FilesIn(cluster.TLSDir(data)).Trust()
	return gatewayErr == nil && nodeErr == nil && !slices.Contains(node.Authorities, gateway.Signer)
}

// startWithToken passes a join token to the gateway's first start. The first host creates its own token.
func (r *run) startWithToken(ctx context.Context, unit string) error {
	token, err := r.obtainToken(ctx)
	if err != nil {
		return err
	}
	if err := setToken(token); err != nil {
		return err
	}
	r.record.Restart = append(r.record.Restart, unit) // a running gateway does not read the token
	if err := r.startUnit(ctx, unit); err != nil {
		return errors.Join(err, setToken(""))
	}
	return nil
}

// obtainToken also deletes the tokens of the gateway's predecessors, which the status would report as disconnected.
func (r *run) obtainToken(ctx context.Context) (string, error) {
	if !r.isFirstHost() {
		return r.options.Token, nil
	}
	store, err := r.connectAsAdministrator(ctx)
	if err != nil {
		return "", err
	}
	for _, id := range r.record.GatewayTokens {
		_, err := client.Change(ctx, store, v1.DeleteJoinToken, v1.None{}, v1.ID.Is(id))
		if err != nil && !errors.Is(err, &client.Error{Code: iam.NoSuchEntity}) {
			return "", fmt.Errorf("delete the join token of the previous gateway: %w", err)
		}
	}
	created, _, err := client.Do(ctx, store, v1.CreateJoinToken, v1.NewJoinToken{Kind: "sidecar"})
	if err != nil {
		return "", fmt.Errorf("create a join token for the gateway: %w", err)
	}
	return created.Token, nil
}

// recordGatewayToken stores the ID of the gateway's join token in a file that outlives the host.
func (r *run) recordGatewayToken() error {
	id, _, _, err := pki.FilesIn(r.gateway.State).Identity()
	if err != nil || id.Enrolment == "" || slices.Contains(r.record.GatewayTokens, id.Enrolment) {
		return nil // the gateway may not have joined with a token
	}
	r.record.GatewayTokens = append(r.record.GatewayTokens, id.Enrolment)
	return r.saveRecord()
}

// setToken sets or removes the join token in join.env, and keeps any other variables.
func setToken(token string) error {
	files := tree{root: os.DirFS("/")}
	old := files.read(tokenFile)
	if files.err != nil || old == nil && token == "" {
		return files.err
	}
	text, _ := variables{}.Set(old, "DOORWARD_JOIN_TOKEN", token)
	if len(text) == 0 {
		return os.Remove(tokenFile)
	}
	return durable.Replace(tokenFile, text, 0o600)
}

// A service has readyTimeout to become ready after it has started.
const (
	readyTimeout = 2 * time.Minute
	readyPause   = 100 * time.Millisecond
)

func (r *run) waitUntilReady(ctx context.Context, unit, endpoint string) error {
	service, err := r.newClient(endpoint, client.Credentials{})
	if err != nil {
		return err
	}
	err = retryWhileUnavailable(ctx, func() error {
		_, err := service.Ready(ctx)
		return err
	})
	if err != nil {
		return describeFailure(ctx, unit, fmt.Errorf("%s is not ready: %w", unit, err))
	}
	return nil
}

func retryWhileUnavailable(ctx context.Context, call func() error) error {
	deadline := time.Now().Add(readyTimeout)
	for {
		err := call()
		if _, isUnavailable := errors.AsType[*client.Unavailable](err); !isUnavailable || time.Now().After(deadline) {
			return err
		}
		select {
		case <-time.After(readyPause):
		case <-ctx.Done():
			return err
		}
	}
}
