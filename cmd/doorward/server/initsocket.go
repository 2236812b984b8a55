package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/seal"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/store"
)

// initSocket is in the data directory of a running node. Only the directory's owner and root can connect.
const initSocket = "init.sock"

// serveInit serves `doorward init` until stop is called.
func serveInit(node *cluster.Node, settings *config.Server, log *slog.Logger, token func() (string, error)) (stop func() error) {
	listener, err := sidecar.Socket{Path: filepath.Join(settings.Data, initSocket), Group: -1}.Listen()
	if err != nil { // such as a path that is too long for a socket
		log.Info("doorward init requires stopping this node first", "reason", err)
		return func() error { return nil }
	}
	server := &http.Server{ReadHeaderTimeout: initTime, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		key, err := initHere(r.Context(), node, settings, token, cluster.RootKey{})
		switch {
		case errors.Is(err, cluster.ErrInitialized):
			http.Error(w, err.Error(), http.StatusConflict)
		case err != nil:
			http.Error(w, err.Error(), http.StatusInternalServerError)
		default:
			log.Info("first node of a new store")
			// If the response is lost, `doorward operator root-access-key` creates a new key.
			_ = json.NewEncoder(w).Encode(RootPair{string(key.ID), string(key.Secret.Reveal())})
		}
	})}
	part := service.Start("init", func(context.Context) error { return server.Serve(listener) })
	return func() error { return errors.Join(server.Close(), ignoreClosed(part.Stop())) }
}

func ignoreClosed(err error) error {
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

// initHere makes a running node the first node of a new store, and generates the root user's access key if none is
// given. It first contacts the other nodes in the setting join: a node that has lost its data must not create a second
// store.
func initHere(ctx context.Context, node *cluster.Node, settings *config.Server, ask func() (string, error), root cluster.RootKey) (cluster.RootKey, error) {
	ctx, cancel := context.WithTimeout(ctx, initTime)
	defer cancel()
	for _, address := range settings.Join {
		if address == node.Address() {
			continue
		}
		token, err := ask()
		if err == nil {
			err = join(ctx, node, settings, token, []string{address})
		}
		switch {
		case err == nil:
			return cluster.RootKey{}, fmt.Errorf("%w: %s belongs to a store, which this node has joined", cluster.ErrInitialized, address)
		case !errors.Is(err, cluster.ErrNotInitialized):
			return cluster.RootKey{}, fmt.Errorf("%s may already belong to a store, and a new store is created only when all nodes in the setting join report that they belong to none: %w", address, err)
		}
	}
	begin := store.Bootstrap(time.Now())
	begin.RootKey = root
	return node.Init(ctx, begin)
}

// requestInit has the node that uses a data directory create a store. running is false if there is no such node.
func requestInit(ctx context.Context, data string) (key cluster.RootKey, running bool, err error) {
	client := socketClient(filepath.Join(data, initSocket))
	defer client.CloseIdleConnections()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://node/", nil)
	if err != nil {
		return key, false, err
	}
	answer, err := client.Do(request)
	if err != nil {
		var failed *net.OpError
		return key, !errors.As(err, &failed) || failed.Op != "dial", err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	switch {
	case err != nil:
		return key, true, err
	case answer.StatusCode == http.StatusConflict:
		return key, true, fmt.Errorf("%w%s", cluster.ErrInitialized, strings.TrimPrefix(trimBody(text), cluster.ErrInitialized.Error()))
	case answer.StatusCode != http.StatusOK:
		return key, true, errors.New(trimBody(text))
	}
	var pair RootPair
	err = json.Unmarshal(text, &pair)
	return cluster.RootKey{ID: iam.AccessKeyID(pair.ID), Secret: seal.NewSecret([]byte(pair.Secret))}, true, err
}

func trimBody(text []byte) string { return strings.TrimSpace(string(text)) }
