#!/bin/sh
# The data stays: /var/lib/doorward is the store.
set -e
if [ "$1" = purge ]; then
	rm -f /etc/doorward/server.yaml /etc/doorward/sidecar.yaml /etc/doorward/gateway.yaml
fi
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
