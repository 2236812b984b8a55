# An operator deploys Doorward as the manual says, and a tenant works with it after each step.
set -Eeu -o pipefail
. ./hosts.sh
show_logs() {
	for host in "${!init[@]}"; do
		echo "== $host"
		on "$host" "journalctl --no-pager -o cat -u 'doorward*' | grep -v level=INFO | tail -n 15" || true
	done
	tail -n 15 nginx.log versitygw.log answer || true
}
# The failed command comes last, because reports of a test often show only the end of its output.
trap 'failed="$BASH_COMMAND (line $LINENO, called from ${BASH_LINENO[*]})"' ERR
trap 'status=$?; set +x; [ $status = 0 ] || { show_logs; echo "failed: ${failed:-}"; }; exit $status' EXIT
set -x
export PATH=$PWD/package/usr/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=$PWD AWS_DEFAULT_REGION=us-east-1 AWS_EC2_METADATA_DISABLED=true
unset "${!DOORWARD_@}" "${!XDG_@}" AWS_PROFILE AWS_SESSION_TOKEN {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
field() { python3 -c 'import json, re, sys; print(json.loads(re.search(f"\"{sys.argv[1]}\": *(\"[^\"]*\")", sys.stdin.read())[1]))' "$1"; }

# The S3 server has TLS and one key, and the hosts of the gateways trust its certificate.
doorward tls init --dir backend-ca
doorward tls issue --dir backend-ca --kind node --name backend --host s3.internal
mkdir objects
start_backend() {
	ROOT_ACCESS_KEY=gateway ROOT_SECRET_KEY=$1 ./versitygw --port 10.0.0.10:9000 --cert "$PWD/backend.crt" --key "$PWD/backend.key" --quiet posix objects >versitygw.log 2>&1 &
	backend=$!
	eventually curl -s --cacert backend-ca/ca.crt https://s3.internal:9000
}
start_backend first-secret
for host in store-1 s3-1 s3-2; do on $host 'install -m 644 /run/test/backend-ca/ca.crt /etc/ssl/certs/backend.pem'; done

# docs/install.md on one host: a dry run, the installation, and then TLS.
on s3-2 'fingerprint() { find /etc/doorward /var/lib/doorward -type f -exec sha256sum {} + | sort; }
	before=$(fingerprint)
	doorward setup --builtin --dry-run | grep "s3_url: http://127.0.0.1:8080"
	test "$(fingerprint)" = "$before"'
fails on s3-2 'doorward setup' 2>answer
grep 'the storage is missing' answer
fails on s3-2 'python3 -c "import socket, subprocess; taken = socket.create_server((\"127.0.0.1\", 9000)); exit(subprocess.call([\"doorward\", \"setup\", \"--builtin\"]))"' 2>answer
grep 'doorward-objects.service needs the address 127.0.0.1:9000' answer
follow s3-2 install.md 'doorward setup --builtin' >answer
for kept in etc/doorward encryption.key root.json doorward-backup doorward-objects; do grep "/$kept " answer; done
on s3-2 'test -z "$(ss -Hltun | grep -v " 127.0.0.1:")"
	systemctl is-enabled doorward doorward-gateway doorward-objects doorward-backup.timer >units
	test "$(sort -u units)" = enabled
	grep -zx 7d /proc/$(systemctl show -P MainPID doorward-objects)/cmdline
	test "$(stat -c %a /etc/doorward/{admin.json,backend.key,backup.key,backup.pass} | sort -u)" = 600
	test ! -e /etc/doorward/join.env
	systemctl stop doorward-objects
	mount -t tmpfs empty /var/lib/doorward-objects
	if systemctl start doorward-objects; then exit 1; fi
	test "$(systemctl show -P SubState doorward-objects)" = failed
	journalctl --sync
	journalctl -u doorward-objects | grep "delete /var/lib/doorward-objects-host/has-buckets"
	umount /var/lib/doorward-objects
	systemctl start doorward-objects
	doorward whoami | grep user/admin
	sha256sum /etc/doorward/{admin.json,backend.key,backup.*} /var/lib/doorward/encryption.key >keys
	rm /var/lib/doorward/root.json
	sed -i "s/ s3.example.org//; s/localhost/& s3.example.org new.example.org/" /etc/hosts'
follow s3-2 install.md 'doorward tls init'
on s3-2 'doorward tls issue --dir ca --kind node --name new --host new.example.org'
follow s3-2 install.md 'doorward setup --host'
on s3-2 '# The node trusts the gateway from its first call on.
	send() { curl -sSf -o /dev/null --cacert ca.crt --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" --aws-sigv4 "aws:amz:us-east-1:$1" "${@:2}"; }
	send iam --data "Action=CreateUser&UserName=carol&Version=2010-05-08" https://s3.example.org/
	test -z "$(journalctl -u doorward | grep "ignoring forwarding headers")"
	doorward user show carol
	send s3 -H "x-amz-content-sha256: UNSIGNED-PAYLOAD" -T /etc/os-release https://s3.example.org/photos/a
	doorward activity s3://photos/a | grep PutObject'

# A new host name needs its certificate, and an edited setting needs a confirmation.
fails on s3-2 'doorward setup --host new.example.org' 2>answer
grep 'pass a valid certificate for new.example.org' answer
echo 'store: http://127.0.0.1:8470' | configure s3-2 gateway.yaml
fails on s3-2 'doorward gateway --config /etc/doorward/gateway.yaml --check' 2>answer
grep 'change the setting store to https://' answer
rename='doorward setup --host new.example.org --tls-certificate new.crt --tls-key new.key'
fails on s3-2 "$rename" 2>answer
grep 'store is "http://127.0.0.1:8470", and would become "https://new.example.org:8470"' answer
on s3-2 "cmp s3.key /etc/doorward/s3.example.org.key; echo y | script -qec '$rename' /dev/null"
on s3-2 'sed -i "s/ s3.example.org//" /etc/hosts; . /etc/doorward/client.sh
	grep -x "store: http://127.0.0.1:8470" /etc/doorward/gateway.yaml.before-setup
	sha256sum --check keys
	test "$(ls /var/lib/doorward-backup | wc -l)" = 3
	link=$(doorward link create s3://photos/a | grep -o "https://new[^ ]*/-/[^ ]*")
	curl -sSf --cacert ca.crt "$link" | cmp - /etc/os-release
	curl -sSi --cacert ca.crt -X OPTIONS -H "Origin: $DOORWARD_ENDPOINT" -H "Access-Control-Request-Method: PUT" https://new.example.org/photos/a | grep -i allow-origin'
follow s3-2 install.md 'dpkg --purge'
on s3-2 'unset "${!AWS_@}" "${!DOORWARD_@}"; cp /run/test/hosts /etc/hosts; dpkg -i /run/test/doorward.deb'

# docs/s3-servers.md on store-1. A wrong key or address changes nothing.
mkdir objects/single
connect=$(block s3-servers.md 'doorward setup' | sed s,http://127.0.0.1:9000,https://s3.internal:9000,)
fails on store-1 "echo gateway:wrong >backend.key; $connect" 2>answer
grep "rejects the gateway's credentials.*check /root/backend.key" answer
fails on store-1 "${connect/:9000/:9001}" 2>answer
grep 'does not respond' answer
on store-1 "test ! -e /etc/doorward/backend.key; echo gateway:first-secret >backend.key; $connect" >answer
grep single answer
on store-1 'systemctl disable doorward-backup.timer' # saves the time of a backup in each further run

# docs/cluster.md: that host becomes the first of three nodes, and two further gateways join.
on store-1 "(mkdir workstation; cd workstation; $(block cluster.md '# on your workstation'))"
deliver
echo 'history: {keep_days: 90}' | configure store-1 server.yaml
echo 'access_log: {keep_days: 400}' | configure store-1 gateway.yaml
follow store-1 cluster.md '# on store-1' 1 >answer
grep single answer
follow store-1 cluster.md '# on store-1' 2
for host in store-2 s3-1; do # records the arguments of the commands that handle secrets
	on $host 'mv /sbin/runuser /sbin/runuser.real; echo "#!/bin/sh
		echo \"\$*\" >>/run/test/arguments; exec /sbin/runuser.real \"\$@\"" >/sbin/runuser; chmod +x /sbin/runuser'
done
for host in store-2 store-3; do follow $host cluster.md '# on store-2 and store-3'; done >answer
grep 'history.keep_days.*90' answer
follow store-1 cluster.md '# on store-1' 3
follow store-1 cluster.md '# on store-1' 4
follow s3-1 cluster.md '# on s3-1 and s3-2' >answer
grep 'No S3 request was sent' answer
grep 'access_log.keep_days.*400' answer
grep 'doorward join ' arguments
grep 'doorward gateway --check --backend ' arguments
fails grep -E 'doorward-join-|first-secret' arguments
on store-1 'cp /var/lib/doorward/root.json /run/test'
export AWS_ACCESS_KEY_ID=$(field access_key_id <root.json) AWS_SECRET_ACCESS_KEY=$(field secret_access_key <root.json)
# A token that the store rejects leaves no unit running, and the next run continues with a valid one.
on store-1 'doorward cluster token create --kind node >/run/test/node.token'
fails on s3-2 "$(block cluster.md '# on s3-1 and s3-2' | sed 's,--token-file join.token,--token-file /run/test/node.token,')" 2>answer
grep 'doorward-gateway.service does not start' answer
on s3-2 'test "$(systemctl show -P MainPID doorward-gateway)" = 0; test ! -e /etc/doorward/join.env; eval "$(doorward env /run/test/root.json)"'
follow s3-2 cluster.md '# on s3-1 and s3-2' >answer
fails grep 'No S3 request was sent' answer

# docs/load-balancer.md: the gateway on s3-1 replicates the store, and the one on s3-2 queries a sidecar.
for host in s3-1 s3-2; do
	echo 'http: ":8476"' | configure $host gateway.yaml
	follow $host load-balancer.md '# on s3-1 and s3-2'
done
for host in store-1 store-2 store-3; do
	echo 'trusted_proxies: [10.0.0.22]' | configure $host server.yaml
	follow $host load-balancer.md '# on store-1, store-2 and store-3'
done
echo 'nodes: []' | configure s3-2 gateway.yaml
block sidecars.md '# /etc/doorward/sidecar.yaml' | grep -v ^users: | configure s3-2 sidecar.yaml
on s3-2 "echo DOORWARD_JOIN_TOKEN=$(on store-1 'doorward cluster token create --kind sidecar') >/etc/doorward/join.env"
on s3-2 'systemctl enable --now doorward-sidecar; systemctl restart doorward-gateway'
for host in s3-1 s3-2; do eventually curl -sf http://$host:8476/readyz; done
on store-1 '(cd workstation; doorward tls issue --dir ca --kind node --name s3.example.org --host s3.example.org; cp s3.example.org.* ca/ca.crt /run/test)'
export AWS_CA_BUNDLE=$PWD/ca.crt DOORWARD_ENDPOINT=https://store-2:8470
cat >nginx.conf <<END
user root; pid $PWD/nginx.pid; events {}
http {
	access_log off; client_body_temp_path $PWD/temp; proxy_temp_path $PWD/temp;
	$(block load-balancer.md '# /etc/nginx/conf.d/s3.conf' | sed "s,/etc/nginx,$PWD,; s/listen 443 ssl;/& listen 80;/")
}
END
nginx -e "$PWD/nginx.log" -c "$PWD/nginx.conf"
eval "$(block load-balancer.md 'aws ')" >answer
grep single answer

# A tenant administers itself, at the same address as S3.
doorward account create physics -o json >tenant.json
export AWS_ACCESS_KEY_ID=$(field access_key_id <tenant.json) AWS_SECRET_ACCESS_KEY=$(field secret_access_key <tenant.json)
tenant=$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY
aws() { command aws --endpoint-url https://s3.example.org "$@"; }
# expect STATUS KEY:SECRET FROM-ADDRESS URL [OPTION...] sends one request, without the retries of an SDK.
expect() {
	test "$1" = "$(curl -s -o answer -w '%{http_code}' --cacert ca.crt --aws-sigv4 "aws:amz:us-east-1:${SERVICE:-s3}" --user "$2" \
		${SERVICE:+--data Version=2010-05-08} -H "${SERVICE:+no-}x-amz-content-sha256: UNSIGNED-PAYLOAD" --interface "$3" "${@:4}")"
}
aws s3 mb s3://data
head -c 20M /dev/urandom >large
aws s3 cp --quiet --metadata run_id=7 large 's3://data/in/a b+c'
aws s3 mv --quiet 's3://data/in/a b+c' s3://data/large
aws s3 cp s3://data/large - | cmp - large
aws s3api head-object --bucket data --key large | grep '"run_id": "7"'
cat >office.json <<END
{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ["s3:GetObject", "s3:CreateBucket", "iam:GetUser"], "Resource": "*",
  "Condition": {"IpAddress": {"aws:SourceIp": ["$office/32", "10.0.0.0/27"]}, "Bool": {"aws:SecureTransport": "true"}}}]}
END
doorward policy create office --document office.json
doorward user create ann --generate --policy office -o json >ann.json
ann=$(field access_key_id <ann.json):$(field secret_access_key <ann.json)

# Policies see the client, although they would allow nginx and the gateways. Each request is sent
# twice, so that both gateways get it.
object=https://s3.example.org/data/large
check_office() {
	for turn in 1 2; do expect 200 "$ann" $office $object --head; done
	for turn in 1 2; do expect 403 "$ann" $outside $object -H "X-Forwarded-For: $office"; done
	for turn in 1 2; do expect 403 "$ann" $office http://s3.example.org/data/large; done
	for turn in 1 2; do SERVICE=iam expect 200 "$ann" $office https://s3.example.org/ --data Action=GetUser; done
	for turn in 1 2; do SERVICE=iam expect 403 "$ann" $outside https://s3.example.org/ --data Action=GetUser; done
	for turn in 1 2; do expect 200 "$ann" $office "https://s3.example.org/$1-$turn" -X PUT; done
}
check_office before
hasNoWarning() { test -z "$(curl -sSf "http://$1:8476/readyz" 2>&1)"; }
for host in s3-1 s3-2; do eventually hasNoWarning $host; done # after the restarts of the nodes
for host in "${!init[@]}"; do fails on "$host" "journalctl -u 'doorward*' | grep 'ignoring forwarding headers'"; done

# A client that bypasses nginx cannot forge its address, and one that guesses a short secret locks out only itself.
expect 403 "$ann" $outside $object --connect-to ::s3-1: -H "X-Forwarded-For: $office"
eventually on s3-1 "journalctl -u doorward-gateway | grep 'ignoring forwarding headers.*$outside'"
echo Short-Secret-7 >bob.secret
doorward user create bob --secret-key-file bob.secret --policy readonly -o json >bob.json
bob=$(field access_key_id <bob.json):$(cat bob.secret)
for turn in 1 2; do expect 200 "$bob" $outside $object --head; done
for turn in $(seq 24); do fails expect 200 "${bob%:*}:guess" $outside $object; done
fails expect 200 "$bob" $outside $object --head
for turn in 1 2; do expect 200 "$bob" $office $object --head; done

# The S3 server gets a new key, and the gateways use it without a reload.
kill $backend
wait $backend || true
start_backend second-secret
for turn in 1 2; do expect 503 "$tenant" $office $object; done
for host in s3-1 s3-2; do
	curl -s http://$host:8476/readyz | grep "rejects the gateway's credentials"
	on $host 'echo gateway:second-secret >/etc/doorward/backend.key'
	eventually on $host 'journalctl -u doorward-gateway | grep "renewed the backend credentials"'
done
aws s3 cp s3://data/large - | cmp - large

# The node that both gateways name first in `store` stops.
on store-1 'systemctl stop doorward'
uses_other_node() { curl -s "http://$1:8476/readyz" | grep 'store-1:8470.*using store-[23]:8470 instead'; }
for host in s3-1 s3-2; do eventually uses_other_node $host; done
check_office after
aws s3api put-bucket-policy --bucket data --policy '{"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::data/*"}]}'
eventually curl -sf -I --cacert ca.crt $object

# A gateway that starts meanwhile finds another node too, and nginx works with that gateway alone.
on s3-1 'doorward gateway --config /etc/doorward/gateway.yaml --check; systemctl restart doorward-gateway'
on s3-2 'systemctl stop doorward-gateway'
aws s3 rb s3://after-1
aws s3 ls | grep after-2
