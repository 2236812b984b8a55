# What an administrator does on a Debian with the package: from the installation to the first
# S3 request, proxies, upgrades and removal. Nothing of what the package brings is changed but
# the settings that a line here says.
set -eux -o pipefail
until_() { for _ in $(seq 600); do if "$@" >/dev/null 2>&1; then return; fi; sleep 0.1; done; "$@"; }
refused() { if "$@"; then return 1; fi; }
# The failed command comes last, where a truncated log still shows it.
explain() {
	set +ex
	journalctl --no-pager -o cat | grep -v level=INFO | tail -n 60
	grep -av '| 200 |' versitygw.log | tail -n 5
	[ ! -e answers ] || uniq -c answers
	echo "failed: $1"
}
trap 'status=$? command=$BASH_COMMAND; [ $status = 0 ] || explain "$command"; exit $status' EXIT

# This machine may have the package already, and here is a copy of it.
if dpkg -s doorward >/dev/null 2>&1; then dpkg -P doorward; fi

# The packages of before and after an upgrade.
dpkg-deb -R doorward.deb new
dpkg-deb -b -Znone new same.deb >/dev/null # installs faster
sed -i 's/^Version: .*/&+1/' new/DEBIAN/control
dpkg-deb -b -Znone new new.deb >/dev/null
dpkg -i doorward.deb >said
grep "run 'doorward setup'" said
test -s /usr/share/man/man1/doorward.1
cmp manual-setup.md /usr/share/doc/doorward/docs/reference/manual-setup.md
bash -c 'source /usr/share/bash-completion/completions/doorward; complete -p doorward'

# A sidecar whose store is not there yet goes on trying.
sed -i 's/^users: .*/users: [versitygw]/' /etc/doorward/sidecar.yaml
useradd --system versitygw
systemctl enable --now --no-block doorward-sidecar
tried() { [ "$(systemctl show -P NRestarts doorward-sidecar)" -gt 5 ]; }
until_ tried

# The store starts as it was installed, with the steps by hand.
section() { sed -n "/^## $1/,/^## /p" "${2:-manual-setup.md}" | sed -n '/^```sh/,/^```/{/^```/d;p}'; }
{ section Store; section 'Start a sidecar' sidecars.md; } >store.sh
test "$(wc -l <store.sh)" -ge 5
. ./store.sh
export AWS_DEFAULT_REGION=us-east-1
rm /etc/doorward/join.env

# versitygw runs as a user of its own.
install -d -o versitygw /srv/s3
export ROOT_ACCESS_KEY=local ROOT_SECRET_KEY=$RANDOM$RANDOM
setsid runuser -u versitygw -- ./versitygw --port 127.0.0.1:7071 posix /srv/s3 >versitygw.log 2>&1 &
# This gateway queries the sidecar as that user, and runs during the whole test.
install -d -o versitygw /srv/front
echo "$ROOT_ACCESS_KEY:$ROOT_SECRET_KEY" >/srv/front/key
until_ curl -s http://127.0.0.1:7071
setsid runuser -u versitygw -- doorward gateway --listen :7070 --http '' --state /srv/front --backend http://127.0.0.1:7071 --backend-key-file /srv/front/key >front.log 2>&1 &
s3() { aws --endpoint-url http://127.0.0.1:7070 s3 "$@"; }
until_ s3 ls
s3 mb s3://photos
s3 cp /etc/os-release s3://photos/a
refused runuser -u nobody -- curl -s --unix-socket /run/doorward/sidecar.sock http://gateway/
journalctl -u doorward-sidecar | grep 'rejected a connection from a local user.*user=nobody'

# A gateway in front of the same server, with the commands of the page, which are also at the top of its unit.
# Without the setting nodes, it queries the sidecar.
sed -i 's,^backend: .*,backend: http://127.0.0.1:7071,' /etc/doorward/gateway.yaml
section Gateway | cmp - <(sed -n 's/^#   //p' /lib/systemd/system/doorward-gateway.service)
section Gateway | sed "s/ACCESSKEY:SECRET/$ROOT_ACCESS_KEY:$ROOT_SECRET_KEY/" >gateway.sh
test "$(wc -l <gateway.sh)" = 4
. ./gateway.sh
rm /etc/doorward/join.env
aws --endpoint-url http://127.0.0.1:8080 s3 cp s3://photos/a - | cmp - /etc/os-release
systemctl disable --now doorward-gateway

# The proxies run with the files that the package brings.
mkdir -p objects/photos
cp /etc/os-release objects/photos/a
python3 -m http.server --bind 127.0.0.1 --directory objects 9000 >objects.log 2>&1 &
until_ curl -sf -o /dev/null http://127.0.0.1:9000/photos/a
examples=/usr/share/doc/doorward/examples
cp $examples/nginx/doorward.conf /etc/nginx/nginx.conf
cp $examples/caddy/Caddyfile /etc/caddy/Caddyfile
cp $examples/haproxy/* /etc/haproxy/
ask() { curl -s --aws-sigv4 aws:amz:us-east-1:s3 --user "$1" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' http://127.0.0.1:8080/photos/a; }
test "$(curl -so /dev/null -w '%{http_code}' http://127.0.0.1:8475/auth/nginx)" = 404
for proxy in nginx caddy haproxy; do
	sed -i "s/^#*proxy: .*/proxy: $proxy/" /etc/doorward/sidecar.yaml
	systemctl reload doorward-sidecar
	systemctl start $proxy
	until_ curl -s http://127.0.0.1:8080/
	ask "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" | cmp - /etc/os-release
	ask "$AWS_ACCESS_KEY_ID:wrong" | grep SignatureDoesNotMatch
	systemctl stop $proxy
done

# The store is backed up every night, and restored, with the commands of docs/reference/manual-setup.md.
page() { awk -v command="$1" 'BEGIN { RS = "```" } index($0, "\n" command) { sub(/^sh\n/, ""); print }' manual-setup.md backups.md; }
page 'systemctl enable --now doorward-backup.timer' >backup.sh
page 'mv /var/lib/doorward /var/lib/doorward.old' >restore.sh
# A tenant works through the gateway before and after the restore.
sed -i 's,^#store: .*,store: http://127.0.0.1:8470,' /etc/doorward/gateway.yaml
sed -i 's,^#trusted_proxies: .*,trusted_proxies: [127.0.0.1],' /etc/doorward/server.yaml
systemctl restart doorward
doorward status --ready --wait 30s
systemctl start doorward-gateway
doorward account create physics >/dev/null
doorward user create ada --secret-key Tenant-Secret-1 --policy readwrite --account physics --output json >ada.json
ada=$(python3 -c 'import json; print(json.load(open("ada.json"))["access_key_id"])')
tenant() { AWS_ACCESS_KEY_ID=$ada AWS_SECRET_ACCESS_KEY=Tenant-Secret-1 aws --endpoint-url http://127.0.0.1:8080 s3 "$@"; }
until_ tenant mb s3://experiments
(. ./backup.sh)
doorward cluster status 2>&1 | grep 'Last backup: 20'
page 'doorward server --config drill.yaml' >drill.sh
bash -eu drill.sh >drilled
grep '^backup ' drilled
refused env AWS_ACCESS_KEY_ID=backup "AWS_SECRET_ACCESS_KEY=$(cat /etc/doorward/backup.key)" doorward user list
doorward user create later
tenant cp /etc/os-release s3://experiments/a
. ./restore.sh
doorward status --ready --wait 30s
doorward user show backup
refused doorward user show later
until_ s3 ls s3://photos
until_ tenant cp s3://experiments/a s3://experiments/b
refused tenant ls s3://photos
systemctl stop doorward-gateway

# An upgrade names a unit that was made by hand and hides that of the package.
sed s,/usr/bin,/usr/local/bin, /usr/lib/systemd/system/doorward-gateway.service >/etc/systemd/system/doorward-gateway.service
dpkg -i same.deb 2>&1 | grep '/etc/systemd/system/doorward-gateway.service hides .*starts /usr/local/bin/doorward gateway'
rm /etc/systemd/system/doorward-gateway.service

# An upgrade refuses no S3 request, and the store answers soon after. The restore has emptied the
# sidecar's key cache, and it fetches the root user's key only on demand, from a store that is up.
until_ s3 ls s3://photos
process() { systemctl show -P MainPID "$1"; }
store=$(process doorward)
load() {
	until [ -e stop ]; do
		curl -sS -o /dev/null -w '%{http_code}\n' --aws-sigv4 aws:amz:us-east-1:s3 --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
			-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' http://127.0.0.1:7070/photos/a >>answers 2>&1
	done
}
load &
loading=$!
answered() { [ "$(wc -l <answers)" -gt $(($1 + 50)) ]; }
until_ answered 0
dpkg -i new.deb
test "$(process doorward)" != "$store"
doorward status --ready --wait 60s
until_ answered "$(wc -l <answers)"
touch stop
wait $loading
test "$(sort -u answers)" = 200

# With settings that cannot be, an upgrade leaves the old processes, and says why.
store=$(process doorward) sidecar=$(process doorward-sidecar)
cp -r /etc/doorward before
echo 'lisen: x' >>/etc/doorward/server.yaml
echo 'users: [nosuchuser]' | cat - <(grep -v ^users: before/sidecar.yaml) >/etc/doorward/sidecar.yaml
dpkg -i same.deb 2>&1 | tee said
grep 'did you mean listen' said
grep 'doorward.service goes on' said
grep 'doorward-sidecar.service goes on' said
journalctl -u doorward-sidecar | grep 'users has "nosuchuser"'
test "$(process doorward) $(process doorward-sidecar)" = "$store $sidecar"
s3 ls s3://photos
doorward status --ready
cp before/* /etc/doorward

# The data moves to another disk, copied in a way that gives it to root, and the sidecar gets a
# decision log. The units let both be wherever the service may write.
systemctl stop doorward
mkdir /srv/disk
cp -r /var/lib/doorward /srv/disk
sed -i 's,^#data:.*,data: /srv/disk/doorward,' /etc/doorward/server.yaml
refused systemctl start doorward
journalctl -u doorward | grep 'runs as doorward. That user must own the whole data directory'
chown -R doorward: /srv/disk/doorward
systemctl restart doorward
doorward status --ready --wait 60s
install -d -o doorward /var/log/doorward
echo 'decision_log: /var/log/doorward/decisions.log' >>/etc/doorward/sidecar.yaml
systemctl reload doorward-sidecar
logged() { s3 ls s3://photos && grep '"decision":"ALLOW"' /var/log/doorward/decisions.log; }
until_ logged

# A device is written to, never replaced.
mknod ready c 1 3
doorward dev --data dev --listen 127.0.0.1:0 --ready-file ready >dev.log 2>&1 &
until_ grep Ctrl-C dev.log
kill $!
test -c ready

# What it kept outlives the package.
dpkg -r doorward
refused systemctl is-active doorward doorward-sidecar
test -s /var/lib/doorward/encryption.key
dpkg -i same.deb
systemctl start doorward
doorward user list

# doorward setup takes over this host, which was set up by hand, only after a confirmation.
setup='doorward setup --backend http://127.0.0.1:7071'
systemctl start doorward-sidecar
systemctl enable doorward-gateway
refused $setup 2>said
grep 'listen is ":8080"' said
sha256sum /etc/doorward/back*.{key,pass} >keys
echo y | script -qec "$setup" /dev/null
sha256sum --check keys
aws --endpoint-url http://127.0.0.1:8080 s3 cp s3://photos/a - | cmp - /etc/os-release
echo done
