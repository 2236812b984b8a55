package setup

import (
	"fmt"
	"strings"
)

// The files and directories of the package.
const (
	settingsDir     = "/etc/doorward/"
	serverFile      = settingsDir + "server.yaml"
	gatewayFile     = settingsDir + "gateway.yaml"
	backendKeyFile  = settingsDir + "backend.key"
	tokenFile       = settingsDir + "join.env"
	sharedEnvFile   = settingsDir + "s3.env"
	objectsEnvFile  = settingsDir + "objects.env"
	backupEnvFile   = settingsDir + "backup.env"
	backupKeyFile   = settingsDir + "backup.key"
	passphraseFile  = settingsDir + "backup.pass"
	rootKeyFile     = "/var/lib/doorward/root.json"
	encryptionFile  = "/var/lib/doorward/encryption.key"
	membershipFile  = "/var/lib/doorward-host/store" // written by a node that belongs to a store
	objectsDir      = "/var/lib/doorward-objects"
	bucketsDir      = objectsDir + "/s3"
	bucketsMarker   = objectsDir + "-host/has-buckets" // keeps the server from starting without its buckets
	backupRunFile   = "/run/doorward-backup.env"       // variables for the next backup only
	backupDir       = "/var/lib/doorward-backup"
	unitsDir        = "/etc/systemd/system/"
	enabledUnitsDir = unitsDir + "multi-user.target.wants/"
	program         = "/usr/bin/doorward"
)

// The files that only this command writes.
const (
	recordFile   = settingsDir + "setup.json"
	adminKeyFile = settingsDir + "admin.json"
	clientFile   = settingsDir + "client.sh"
	backendsDir  = settingsDir + "backends"
	lockFile     = "/run/doorward-setup.lock"
)

const (
	nodeUnit    = "doorward.service"
	gatewayUnit = "doorward-gateway.service"
	objectsUnit = "doorward-objects.service"
	backupUnit  = "doorward-backup.service"
	backupTimer = "doorward-backup.timer"
)

// The system users of the units.
const (
	serviceOwner = "doorward"
	backupOwner  = "doorward-backup"
	objectsOwner = "doorward-objects"
	sharedOwner  = "doorward-s3"
)

const (
	apiPort          = "8470"
	plainPort        = "8080" // of a gateway without TLS
	peerPort         = "8471"
	fileServerRegion = "us-east-1"
)

// builtinAddress returns the address of the built-in S3 server. Beside another server, it avoids the ports of MinIO.
func (c *choices) builtinAddress() string {
	if c.Added.Builtin {
		return "127.0.0.1:8479"
	}
	return "127.0.0.1:9000"
}

// maxSocket is the maximum length of the path of a unix socket, in bytes.
const maxSocket = 107

// fileServerUnit returns the unit that serves the storage, or "" for an existing S3 server.
func (s Storage) fileServerUnit() string {
	switch {
	case s.Builtin:
		return objectsUnit
	case s.Shared != "":
		return "doorward-s3@" + escapePath(s.Shared) + ".service"
	}
	return ""
}

// backendURL returns the gateway's setting backend.
func (c *choices) backendURL(s Storage) string {
	switch {
	case s.Builtin:
		return "http://" + c.builtinAddress()
	case s.Shared != "":
		return "unix://" + formatSocket(s.Shared)
	}
	return s.Backend
}

func formatSocket(dir string) string { return "/run/doorward-s3/" + escapePath(dir) + ".sock" }

// escapePath converts a clean, absolute path as `systemd-escape --path` does.
func escapePath(dir string) string {
	var escaped strings.Builder
	for i, c := range []byte(strings.TrimPrefix(dir, "/")) {
		switch {
		case c == '/':
			escaped.WriteByte('-')
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '_', c == ':', c == '.' && i > 0:
			escaped.WriteByte(c)
		default:
			fmt.Fprintf(&escaped, `\x%02x`, c)
		}
	}
	return escaped.String()
}
