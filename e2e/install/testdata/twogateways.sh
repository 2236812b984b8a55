# A site with two gateways cannot add the built-in server, until the second gateway has stopped.
set -eux -o pipefail
# await_hosts FIELD COUNT waits until a field of the status is true for that many hosts.
await_hosts() {
	for _ in $(seq 240); do
		if [ "$(doorward status --sidecars --output json | grep -c "\"$1\": true")" = "$2" ]; then return; fi
		sleep 0.5
	done
	return 1
}

if dpkg -s doorward >/dev/null 2>&1; then dpkg -P doorward; fi
dpkg -i doorward.deb
mkdir -p /root/site/objects
cd /root/site
echo server:server-secret >backend.key
ROOT_ACCESS_KEY=server ROOT_SECRET_KEY=server-secret /run/test/versitygw --quiet --port 127.0.0.1:9000 posix objects >server.log 2>&1 &
curl -s --retry 60 --retry-delay 1 --retry-connrefused http://127.0.0.1:9000
storage=(--backend http://127.0.0.1:9000 --backend-key-file backend.key)
doorward setup "${storage[@]}"
. /etc/doorward/client.sh
doorward cluster token create --kind gateway >join.token
doorward gateway "${storage[@]}" --name second --listen 127.0.0.1:8081 --http 127.0.0.1:8082 \
	--nodes 127.0.0.1:8471 --state "$PWD/second" --token-file join.token &
second=$!
await_hosts has_gateway 2

if doorward setup --add-storage --builtin 2>rejection; then exit 1; fi
grep 'has the gateways.*second' rejection
doorward bucket create before
test -d objects/before

kill $second
await_hosts connected 1
doorward setup --add-storage --builtin
doorward bucket create after
test -d /var/lib/doorward-objects/s3/after
exit 0
