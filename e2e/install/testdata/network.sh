# Three nodes and two gateways on the hosts of hosts.sh, which keep a company's /etc/hosts, proxy and certificates.
set -Eeu -o pipefail
. ./hosts.sh
show_logs() {
	for host in "${!init[@]}"; do
		echo "== $host"
		on "$host" "journalctl --no-pager -o cat -u 'doorward*' | grep -v level=INFO | tail -n 15" || true
	done
	tail -n 15 proxy.log versitygw.log answer || true
}
trap 'failed="$BASH_COMMAND (line $LINENO, called from ${BASH_LINENO[*]})"' ERR
trap 'status=$?; set +x; [ $status = 0 ] || { show_logs; echo "failed: ${failed:-}"; }; exit $status' EXIT
set -x
export PATH=$PWD/package/usr/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=$PWD
unset "${!DOORWARD_@}" "${!XDG_@}" "${!AWS_@}" {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY
nodes=(store-1 store-2 store-3)

mkdir objects
echo gateway:backend-secret >backend.key
ROOT_ACCESS_KEY=gateway ROOT_SECRET_KEY=backend-secret ./versitygw --port :9000 --quiet posix objects >versitygw.log 2>&1 &
eventually curl -s http://s3.internal:9000

# The proxy serves no internal host, and logs each request.
python3 - "${subnet}10" 2>proxy.log <<'END' &
import http.server, socket, sys
class Proxy(http.server.BaseHTTPRequestHandler):
    def do_CONNECT(self) -> None:
        self.send_error(403)
    do_GET = do_HEAD = do_POST = do_PUT = do_CONNECT
class Server(http.server.ThreadingHTTPServer):
    address_family = socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET
Server((sys.argv[1], 3128), Proxy).serve_forever()
END
eventually bash -c ': >/dev/tcp/lb/3128'

# certify NAME ISSUER EXTENSION writes NAME.crt and NAME.key.
certify() {
	openssl req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj "/CN=$1" \
		${2:+-CA $2.crt -CAkey $2.key} -addext "$3" -keyout "$1.key" -out "$1.crt" 2>/dev/null
}
certify root '' basicConstraints=critical,CA:true
certify policy root basicConstraints=critical,CA:true
certify issuing policy basicConstraints=critical,CA:true
cat issuing.crt policy.crt root.crt >bundle.crt

proxies='HTTPS_PROXY=http://ann:proxy-secret@lb:3128 HTTP_PROXY=http://ann:proxy-secret@lb:3128'
for host in "${nodes[@]}" s3-1; do
	certify $host issuing subjectAltName=DNS:$host
	on $host "sed -i 's/.* $host\$/127.0.1.1 $host/' /etc/hosts; export $proxies; systemctl set-environment $proxies"
done

# set_up HOST CERTIFICATE BUNDLE FLAG...
set_up() { on "$1" "(cd /run/test; doorward setup --host $1 --tls-certificate $2 --tls-key $1.key --ca-bundle $3 ${*:4})"; }
admin() { on store-1 "(. /etc/doorward/client.sh; NO_PROXY=store-1 doorward $*)"; }
backend='--backend http://s3.internal:9000 --backend-key-file backend.key'

# The intermediates are in the bundle, in a file whose parts lack their final newlines, or in both files.
set_up store-1 store-1.crt bundle.crt $backend
on store-1 'cp /var/lib/doorward/{encryption.key,root.json} /run/test'
for part in store-2 issuing policy; do printf %s "$(cat $part.crt)"; done >store-2.pem
cat store-3.crt issuing.crt >store-3.pem
for row in 'store-2 store-2.pem root.crt' 'store-3 store-3.pem bundle.crt'; do
	admin cluster token create --kind node >join.token
	set_up $row --join store-1 --token-file join.token --encryption-key-file encryption.key --s3-url https://store-1
done
admin cluster wait --voters 3
admin cluster token create --kind gateway >join.token
set_up s3-1 s3-1.crt bundle.crt --join store-1,store-2,store-3 --token-file join.token $backend

# Clients have only the root.
eval "$(doorward env root.json)"
export AWS_CA_BUNDLE=$PWD/root.crt
hears_all() { test "$(doorward --endpoint "https://$1:8470" cluster status --output table | grep -c ' alive  *healthy$')" = 3; }
for host in "${nodes[@]}"; do eventually hears_all $host; done
request() { curl -sSf --cacert root.crt --aws-sigv4 aws:amz:us-east-1:s3 --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"; }
request -X PUT https://s3-1/data
request -T bundle.crt https://s3-1/data/a
request https://store-1/data/a | cmp - bundle.crt

# Gossip reports a node that stops, and finds it again after its restart.
on store-3 'systemctl stop doorward'
has_left() { doorward --endpoint https://store-1:8470 cluster status --output table >answer || true; grep 'store-3.* left ' answer; }
eventually has_left
on store-3 'systemctl start doorward'
for host in "${nodes[@]}"; do eventually hears_all $host; done
for host in "${nodes[@]}"; do fails on $host "journalctl -u doorward | grep -E 'gossip is off|ping for unexpected node'"; done

# Neither setup nor a service has used the proxy. Other commands do, and name it.
test ! -s proxy.log
fails on store-1 '(. /etc/doorward/client.sh; doorward whoami)' 2>answer
grep 'through the proxy lb:3128.*add store-1 to NO_PROXY' answer
fails grep proxy-secret answer
grep 'CONNECT store-1:8470' proxy.log
