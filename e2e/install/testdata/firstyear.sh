# A site's first year, on the hosts of hosts.sh. check_site verifies the same things after each step.
. ./year.sh
log=objects/site-log
storage='--backend http://s3.internal:9000 --backend-key-file /run/test/backend.key'
days_ago() { date -ud "-$1 days" +%F; }

# expect STATUS USER URL [OPTION...] sends one S3 request.
expect() {
	test "$1" = "$(curl -sm 20 -o response -w '%{http_code}' --cacert ca/ca.crt --aws-sigv4 aws:amz:us-east-1:s3 --user "$2:Secret-of-$2" \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:3}")"
}
create_user() { admin user create "$1" --secret-key "Secret-of-$1" --policy readwrite >/dev/null; }

# check_site CODE[:HOST]... takes the problems that the status must report.
check_site() {
	eventually admin status --ready
	create_user "user-$step"
	eventually grep "user-$step" received/audit
	for gateway in "${gateways[@]}"; do
		eventually expect 200 "user-$step" "https://$gateway/ledger/$step" -X PUT --data "object $step"
		for n in $(seq $step); do
			expect 200 ann "https://$gateway/ledger/$n"
			test "$(cat response)" = "object $n"
		done
		expect 403 leaver "https://$gateway/ledger/1"
		admin activity --gateway "https://$gateway" s3://ledger/first --since 200d --output csv >events
		grep -q "$old_day" events
	done
	eventually reports "$@"
}

# backdate DAY copies the first write event to an earlier day.
backdate() {
	local folder=${first_event%/date=*}/date=$1
	mkdir -p "$folder"
	zcat "$first_event" | sed -E "s/(\"time\":\")[0-9-]+/\1$1/" | gzip >"$folder/${first_event##*/}"
}

# A gateway deletes no events in its first hour. Then it applies its own retention, or else the longest that is recorded.
check_retention() {
	test "$(cat $log/retention/*.json | grep -oE '[0-9]+' | sort -u)" = 400
}

cat >server.settings <<'END'
s3_url: https://s3.example.org
endpoints: [s3.example.org]
console_url: https://console.example.org
webhook_file: /etc/doorward/webhook
audit.reads: false
audit.keep_days: 400
audit.keep_mib: 2000
audit.forward.url: http://lb:8000/audit?key=hunter2
audit.forward.token_file: /etc/doorward/collector.token
history.keep_days: 800
history.keep_mib: 500
END
cat >gateway.settings <<'END'
domain: [s3.example.org]
access_log.bucket: site-log
access_log.reads: [ledger]
access_log.keep_days: 400
END
diff <(cut -d: -f1 ./*.settings | sort) <(sed -n '/<!-- site-wide/,/<!-- end/s/^| `\(.*\)`.*/\1/p' settings.md | sort)
configure_node() {
	configure "$1" server.yaml <server.settings
	on "$1" 'install -o doorward -m 600 <(echo http://lb:8000/hunter2) /etc/doorward/webhook
		install -o doorward -m 600 <(echo hunter2) /etc/doorward/collector.token
		systemctl restart doorward'
}

# names_settings SETTINGS OUTPUT checks that an output names each setting, and no secret.
names_settings() {
	for name in $(cut -d: -f1 "$1"); do grep -qF "$name is " "$2"; done
	fails grep hunter2 "$2"
}

# This host has the S3 server, the receiver of the audit log, and the certificate authority.
mkdir objects received renewed
echo gateway:backend-secret >backend.key
ROOT_ACCESS_KEY=gateway ROOT_SECRET_KEY=backend-secret ./versitygw --port 10.0.0.10:9000 --quiet posix objects >versitygw.log 2>&1 &
python3 - 2>receiver.log <<'END' &
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

class Receiver(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        if self.headers["Authorization"] != "Bearer hunter2":
            return self.send_error(401)
        with open("received/audit", "ab") as file:
            file.write(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(204)
        self.end_headers()

ThreadingHTTPServer(("10.0.0.10", 8000), Receiver).serve_forever()
END
doorward tls init --dir ca
for host in store-1 store-2 store-3 s3-1; do doorward tls issue --dir ca --kind node --name $host --host $host --host s3.example.org; done
eventually curl -s http://s3.internal:9000

begin 'set up the last release, and change each site-wide setting'
install_release
on store-1 "doorward setup $(tls_flags store-1) $storage
	. /etc/doorward/client.sh
	doorward activity enable --bucket site-log
	cp /etc/doorward/admin.json /run/test"
eval "$(doorward env admin.json)"
configure_node store-1
configure store-1 gateway.yaml <gateway.settings
on store-1 'systemctl restart doorward-gateway'
eventually admin status --ready
create_user ann
create_user leaver
eventually expect 200 ann https://store-1/ledger -X PUT
expect 200 leaver https://store-1/ledger/first -X PUT --data first
admin user disable leaver
on store-1 'systemctl restart doorward-gateway' # stores the events
first_event=$(zgrep -l '"key":"first"' $log/*/type=write/*/*.gz)
old_day=$(days_ago 100)
expired_day=$(days_ago 500)
backdate "$old_day"
sed -Ei "s/[0-9-]+T/${expired_day}T/g" $log/began.json
check_site

begin 'upgrade'
on store-1 'ln -s /run/test/doorward.deb doorward-new-amd64.deb
	sha256sum /etc/doorward/*.yaml >settings'
follow store-1 upgrade.md 'dpkg -i'
on store-1 'sha256sum --check settings
	for unit in doorward doorward-gateway; do cmp /proc/$(systemctl show -P MainPID $unit)/exe /run/test/package/usr/bin/doorward; done'
check_site

begin 'renew the certificate'
env -C renewed doorward tls issue --dir ../ca --kind node --name store-1 --host store-1 --host s3.example.org
on store-1 'doorward setup --tls-certificate /run/test/renewed/store-1.crt --tls-key /run/test/renewed/store-1.key --output json' >setup.json
on store-1 'sha256sum --check settings'
serves_renewed() { curl -s -o /dev/null -w '%{certs}' --cacert ca/ca.crt "https://store-1:$1" | grep -F -- "$(sed -n 2p renewed/store-1.crt)"; }
for port in 443 8470; do eventually serves_renewed $port; done
on store-1 'systemctl reload doorward-gateway'
check_site

begin 'add two nodes'
on store-1 'cp /var/lib/doorward/encryption.key /run/test'
for host in store-2 store-3; do
	admin cluster token create --kind node >join.token
	on $host "doorward setup $(tls_flags $host) --join store-1 --token-file /run/test/join.token --encryption-key-file /run/test/encryption.key" | tee joined
	names_settings server.settings joined
	eventually reports log_settings_differ
	names_settings server.settings status.json
	configure_node $host
done
admin cluster wait --voters 3
eventually check_retention
check_site

begin 'add a gateway, and set no retention there'
admin cluster token create --kind gateway >join.token
on s3-1 "doorward setup $(tls_flags s3-1) $storage --join store-1 --token-file /run/test/join.token" | tee joined
gateways+=(s3-1)
names_settings gateway.settings joined
eventually reports log_settings_differ
grep -v keep_days gateway.settings | configure s3-1 gateway.yaml
on s3-1 'systemctl reload doorward-gateway'
eventually check_retention
check_site

begin 'lose the first host, and restart the gateway that is set to it'
kept=$(python3 -c 'import json; print(*(f["path"] for f in json.load(open("setup.json"))["keep"]))')
on store-1 "systemctl start doorward-backup
	tar -cf /run/test/kept.tar $kept"
lose store-1
node=store-2 gateways=(s3-1)
on s3-1 'systemctl restart doorward-gateway'
check_site node_unreachable:store-1:8471 voter_unhealthy host_disconnected:store-1 store_api_unavailable

begin 'lose all hosts, and restore on a new one with the address of the first'
rename_to_first s3-2
restore() { on s3-2 'doorward setup --restore /var/lib/doorward-backup'; }
is_restore_rejected() { fails restore 2>rejection && grep "$1" rejection; }
is_restore_rejected replace-node.md
lose store-3
eventually is_restore_rejected recovery.md
lose store-2
lose s3-1
restore
node=store-1 gateways=(store-1)
serves_renewed 443
eventually check_retention
check_site recovery_unfinished usage_missing cluster_shrunk host_disconnected:s3-1
