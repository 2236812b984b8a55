# A host runs every unit of the previous release, and gets the new package under traffic. Then its settings change.
set -eux -o pipefail
until_() { for _ in $(seq 1200); do if "$@" >/dev/null 2>&1; then return; fi; sleep 0.1; done; "$@"; }
refused() { if "$@"; then return 1; fi; }
explain() {
	set +ex
	touch stop
	journalctl --no-pager -o cat | grep -v level=INFO | tail -n 40
	doorward status
	echo "failed: $1"
}
trap 'status=$? command=$BASH_COMMAND; [ $status = 0 ] || explain "$command"; exit $status' EXIT
# follow PAGE TEXT runs the block of a page that contains a text.
follow() {
	awk -v text="$2" 'BEGIN { RS = "```" } /^sh\n/ && index($0, text) { sub(/^sh\n/, ""); print; exit }' "$1" | grep . >block.sh
	(. ./block.sh)
}
units='doorward doorward-sidecar doorward-gateway doorward-objects doorward-s3@srv-data'
process() { systemctl show -P MainPID "$1"; }
runsInstalled() { [ "/proc/$(process "$1")/exe" -ef /usr/bin/doorward ] || [ "/proc/$(process "$1")/exe" -ef /usr/bin/doorward-s3 ]; }
# reports CODE NUMBER succeeds if the status has a condition that many times.
reports() { doorward status --output json >status.json && [ "$(grep -c "\"code\": \"$1\"" status.json)" = "$2" ]; }
s3() { curl -s --aws-sigv4 aws:amz:us-east-1:s3 --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"; }
bucket=http://127.0.0.1:8080/photos

if dpkg -s doorward >/dev/null 2>&1; then dpkg -P doorward; fi
dpkg -i released.deb
cp /usr/bin/doorward released-doorward

# The node needs a variable of server.env to start.
sed -i '/^encryption_key:/d; /^  file: /d' /etc/doorward/server.yaml
echo DOORWARD_ENCRYPTION_KEY_FILE=/var/lib/doorward/encryption.key >/etc/doorward/server.env
systemctl start doorward
eval "$(doorward env /var/lib/doorward/root.json)"
install -o doorward -m 600 <(echo gateway:backend-secret) /etc/doorward/backend.key
install -d /srv/data
install -d -o doorward-s3 -m 700 /srv/data/.doorward
printf 'nodes: ["127.0.0.1:8471"]\nname: gateway\nstore: http://127.0.0.1:8470\n' >>/etc/doorward/gateway.yaml
systemctl start doorward-objects doorward-s3@srv-data
for unit in doorward-sidecar doorward-gateway; do
	echo "DOORWARD_JOIN_TOKEN=$(doorward cluster token create --kind sidecar)" >/etc/doorward/join.env
	systemctl start $unit
done
until_ s3 -f -X PUT $bucket
until_ curl -sf http://127.0.0.1:8475/readyz

# The gateway and the sidecar respond to every request. The gateway returns errors only while its S3 server restarts.
load() {
	set +ex
	for ((n = 0; ; n++)); do
		[ ! -e stop ] || return 0
		echo "$(s3 -o /dev/null -w '%{http_code}' -X PUT --data-binary "$n" "$bucket/$n") $n" >>uploads
		curl -s -o /dev/null -w '%{http_code}\n' http://127.0.0.1:8475/livez >>probes
	done
}
load &
loading=$!
uploaded() { [ "$(grep -c ^200 uploads)" -gt "$1" ]; }
until_ uploaded 5
reloaded="$(process doorward-sidecar) $(process doorward-gateway)"
cp doorward.deb doorward-new-amd64.deb
follow upgrade.md 'dpkg -i' 2>&1 | tee upgraded
refused grep 'goes on\|does not start\|waits for' upgraded
for unit in $units; do runsInstalled $unit; done
test "$(process doorward-sidecar) $(process doorward-gateway)" = "$reloaded"
until_ uploaded $(($(grep -c ^200 uploads) + 5))
touch stop
wait $loading
test "$(sort -u probes)" = 200
refused grep -v '^\(200\|50[023]\) ' uploads
test "$(grep -c '^500 ' uploads)" -le 2 # only an upload that reaches the S3 server while it stops
s3 -f -w '\n' $(sed -n "s,^200 ,$bucket/,p" uploads) | cmp - <(sed -n 's/^200 //p' uploads)

# The released command backs up the upgraded store.
echo passphrase >pass
./released-doorward backup save old.age --passphrase-file pass
doorward backup inspect old.age --passphrase-file pass

# When a reload returns, the new settings are in effect.
echo 'request_log: /var/lib/doorward-gateway/requests' >>/etc/doorward/gateway.yaml
follow change-settings.md 'systemctl reload doorward-gateway'
test -e /var/lib/doorward-gateway/requests

# A reload fails also for a cause that only the running process can find: an address that is taken.
cp -r /etc/doorward valid
echo 'http: 127.0.0.1:8470' >>/etc/doorward/gateway.yaml
echo 'lisen: x' | tee -a /etc/doorward/sidecar.yaml >>/etc/doorward/server.yaml
refused systemctl reload doorward-gateway
refused systemctl reload doorward-sidecar
s3 -f $bucket >/dev/null

# The status reports those three, and each process whose binary is replaced. It learns of a file server from its gateway.
for program in /usr/bin/doorward /usr/bin/doorward-s3; do
	cp $program $program.new
	mv $program.new $program
done
until_ reports settings_rejected 3
until_ reports binary_replaced 4
for subject in node sidecar gateway 'file server'; do grep "after the $subject started" status.json; done
cp valid/*.yaml /etc/doorward

# A check by root finds what the service cannot read.
doorward gateway --config /etc/doorward/gateway.yaml --check
chown root /etc/doorward/backend.key
refused doorward gateway --config /etc/doorward/gateway.yaml --check 2>error
grep 'backend.key: permission denied' error
grep 'chown -R doorward:' error
chown doorward /etc/doorward/backend.key

# The remedies work, and a comment can follow the options of a file server.
echo "OPTIONS=--read-links --umask 007 # for the lab's projects" >/etc/doorward/s3.env
echo 'OPTIONS="--expire-uploads 7d" # one week' >/etc/doorward/objects.env
systemctl restart doorward doorward-objects doorward-s3@srv-data
grep 'Umask:.0007' "/proc/$(process doorward-s3@srv-data)/status"
systemctl reload doorward-sidecar doorward-gateway
for unit in $units; do runsInstalled $unit; done
until_ reports binary_replaced 0
until_ reports settings_rejected 0

# The nightly job follows the node to TLS and another port, although it cannot read the certificate, whose name does not resolve.
doorward tls members --dir ca --node tls/store
install -o doorward -m 600 -t /etc/doorward tls/store.crt tls/store.key
echo DOORWARD_LISTEN=:9470 >>/etc/doorward/server.env
echo 'tls: {certificate: /etc/doorward/store.crt, key: /etc/doorward/store.key}' >>/etc/doorward/server.yaml
systemctl restart doorward
DOORWARD_ENDPOINT=$(DOORWARD_LISTEN=:9470 doorward config endpoint --config /etc/doorward/server.yaml)
export DOORWARD_ENDPOINT
doorward status --ready --wait 60s
follow /usr/share/doc/doorward/docs/reference/manual-setup.md 'systemctl enable --now doorward-backup.timer'
follow backups.md 'doorward backup inspect' | grep 'MAC.*present'

# A renewed key that the node cannot read is a condition until it is corrected.
chown root /etc/doorward/store.key
until_ reports settings_rejected 1
grep 'TLS certificate /etc/doorward/store.crt' status.json
chown doorward /etc/doorward/store.key
until_ reports settings_rejected 0

# An endpoint in backup.env takes precedence, as in the release.
echo DOORWARD_ENDPOINT=http://127.0.0.1:8470 >/etc/doorward/backup.env
refused systemctl start doorward-backup
triedEndpoint() { journalctl -o cat -u doorward-backup | grep 'http://127.0.0.1:8470'; }
until_ triedEndpoint
echo done
