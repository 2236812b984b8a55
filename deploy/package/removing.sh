#!/bin/sh
# Before the files go: "remove" (deb) or 0 (rpm), if it is no upgrade.
set -e
[ -d /run/systemd/system ] || exit 0
case "$1" in
remove | 0)
	systemctl disable --now doorward.service doorward-sidecar.service doorward-gateway.service doorward-objects.service \
		doorward-sidecar.socket doorward-auth.socket doorward-backup.timer
	systemctl stop 'doorward-s3@*'
	systemctl disable doorward-s3@.service
	;;
esac
