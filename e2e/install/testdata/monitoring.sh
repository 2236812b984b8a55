# Runs in namespaces of its own, in a folder with the file queries, and a file for each query of a panel. $1 is the checkout.
set -euo pipefail
export PATH=$1/bin:$PATH DOORWARD_ENDPOINT=https://store-1:8470 AWS_CA_BUNDLE=$PWD/ca/ca.crt
mkdir etc
mount -t tmpfs tmpfs etc
mkdir etc/new etc/work
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$PWD/etc/new,workdir=$PWD/etc/work" /etc
ip link set lo up
printf '127.0.0.1 localhost\n127.0.1.1 store-1\n127.0.1.2 store-2\n127.0.1.3 store-3\n' >/etc/hosts

doorward tls members --dir ca --node tls/store-1 --node tls/store-2 --node tls/store-3 --sidecar tls/s3 --sidecar tls/gateway
mkdir -p /etc/doorward
cp ca/ca.crt /etc/doorward/ca.crt
for i in 1 2 3; do
	start=$([ $i = 1 ] && echo "--init root.json" || echo "--join store-1:8471")
	# shellcheck disable=SC2086 # two words
	doorward server --data n$i --encryption-key-file encryption.key --listen store-$i:8470 --tls-certificate tls/store-$i.crt --tls-key tls/store-$i.key \
		--peer-listen store-$i:8471 --peer-certificate tls/store-$i.crt --peer-key tls/store-$i.key --peer-authority tls/ca.crt $start >n$i.log 2>&1 &
	nodes+=($!)
	until [ -s root.json ]; do sleep 0.1; done
done
doorward sidecar --nodes store-1:8471 --certificate tls/s3.crt --key tls/s3.key --authority tls/ca.crt --state s3 \
	--socket "" --proxy nginx --endpoints s3.example.org >s3.log 2>&1 &
sidecar=$!
# Nothing listens at the address of this gateway's S3 server.
(umask 077 && echo key:secret >backend.key)
doorward gateway --nodes store-1:8471 --certificate tls/gateway.crt --key tls/gateway.key --authority tls/ca.crt --state gateway \
	--listen 127.0.0.1:8080 --backend http://127.0.0.1:9000 --backend-key-file backend.key >gateway.log 2>&1 &
AWS_ACCESS_KEY_ID=$(sed -n 's/.*"access_key_id": "\(.*\)".*/\1/p' root.json)
AWS_SECRET_ACCESS_KEY=$(sed -n 's/.*"secret_access_key": "\(.*\)".*/\1/p' root.json)
export AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
doorward cluster wait --voters 3
doorward status --ready --endpoint http://127.0.0.1:8475 --wait 30s
doorward status --ready --endpoint http://127.0.0.1:8476 --wait 30s

prometheus --config.file="$1/deploy/prometheus/prometheus.yml" --storage.tsdb.path=data --web.listen-address=127.0.0.1:9090 >prometheus.log 2>&1 &
# answer QUERY shows what Prometheus says, and fails if there is no value.
answer() { curl -sG --data-urlencode "query=$1" http://127.0.0.1:9090/api/v1/query | tee answer | grep -q '"result":\[{'; }
# shows PANEL CONDITION waits until a query of the dashboard has a value that meets a condition.
shows() {
	for _ in $(seq 60); do
		answer "($(cat "$1")) $2" && return
		sleep 1
	done
	echo "$1 does not show $2"
	return 1
}
# A rate needs two scrapes, and something to count.
for _ in $(seq 60); do
	doorward user create somebody >/dev/null 2>&1 || true
	curl -s -o /dev/null -H 'X-Original-Method: GET' -H 'X-Original-URI: /bucket/key' -H 'Host: s3.example.org' http://127.0.0.1:8475/auth/nginx
	echo "user = $AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" |
		curl -s -o /dev/null -K - --aws-sigv4 aws:amz:us-east-1:s3 -H 'X-Amz-Content-Sha256: UNSIGNED-PAYLOAD' http://127.0.0.1:8080/bucket/key
	missing=0
	while read -r query; do answer "$query" || { missing=1; break; }; done <queries
	[ $missing = 0 ] && answer 'count(up == 1) == 5' && break
	sleep 2
done
while read -r query; do answer "$query" || { echo "no value: $query: $(cat answer)"; failed=1; }; done <queries
answer 'count(up == 1) == 5' || { answer up; cat answer; failed=1; }
answer 'count(doorward_api_certificate_expiry_timestamp_seconds > time()) == 3' || { cat answer; failed=1; }
# Every alert can be evaluated, and none is on in a store that is well, but for want of disk.
curl -s http://127.0.0.1:9090/api/v1/rules | tee answer | grep -q '"health":"ok"' || failed=1
! grep -o '"health":"err"[^}]*' answer || failed=1
# The dashboard shows that S3 requests fail, and why.
shows 'Gateway responses A' '> 0 and on (status) doorward_gateway_requests_total{status="5xx"}' || failed=1
shows 'Active conditions A' 'and on (code) doorward_health_condition{job="doorward-gateway", severity="outage"}' || failed=1
shows 'Leaders A' '== 1' || failed=1
! answer "$(cat 'Active conditions B')" || { echo "a running target is shown as down"; failed=1; }
# Processes that have ended show no metrics, and are noticed all the same.
kill $sidecar
kill -KILL "${nodes[@]}"
shows 'Leaders A' '== 0' || failed=1
shows 'Healthy nodes A' '== 0' || failed=1
shows 'Active conditions B' '== 3' || failed=1
for _ in $(seq 60); do answer 'ALERTS{alertname="DoorwardSidecarDown"}' && noticed=1 && break; sleep 1; done
[ "${noticed-}" ] || { echo "no alert for a sidecar that has ended"; failed=1; }
exit ${failed:-0}
