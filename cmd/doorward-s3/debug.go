package main

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/doorward/doorward/internal/debugsocket"
	"github.com/doorward/doorward/internal/version"
)

// startDebugSocket serves the socket for `doorward debug` until stop is called.
func startDebugSocket(o *options, log *slog.Logger) (stop func()) {
	process := debugsocket.Process{Role: debugsocket.FileServer, Version: version.String(), Settings: o.disclose()}
	_, stop = debugsocket.Start(context.Background(), process, log)
	return stop
}

// disclose lists the options that the debug socket serves. The access key and its file are not among them.
func (o *options) disclose() (all []debugsocket.Setting) {
	add := func(name string, value any) {
		all = append(all, debugsocket.Setting{Name: name, Value: fmt.Sprint(value)})
	}
	add("address", o.server.Address)
	add("no_sync", o.noSync)
	add("expire_uploads", o.server.UploadExpiry)
	add("umask", fmt.Sprintf("%03o", o.umask))
	add("shared", o.isShared)
	if o.isShared {
		add("objects", o.shared.Dir)
		add("min_uid", o.shared.MinUID)
		add("allow_gids", o.shared.GIDs)
		add("buckets", o.shared.Buckets)
		add("state", o.shared.State)
		add("read_links", o.shared.ReadLinks)
		add("folder_objects", o.shared.FolderObjects)
		return all
	}
	add("objects", o.private.Objects)
	add("metadata", o.private.Metadata)
	return all
}
