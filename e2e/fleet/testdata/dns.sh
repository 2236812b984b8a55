# Runs in namespaces of its own, in an empty folder; $1 is the checkout. Three nodes that know one
# another by name lose their DNS, then their leader.
set -euo pipefail
export PATH=$1/bin:$PATH AWS_CA_BUNDLE=$PWD/ca/ca.crt
mkdir etc
mount -t tmpfs tmpfs etc
mkdir etc/new etc/work
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$PWD/etc/new,workdir=$PWD/etc/work" /etc
ip link set lo up
names() { printf '127.0.0.1 localhost\n127.0.1.1 store-1\n127.0.1.2 store-2\n127.0.1.3 store-3\n' >/etc/hosts; }
names
echo "nameserver 127.0.0.53" >/etc/resolv.conf # nobody is there

doorward tls members --dir ca --node tls/store-1 --node tls/store-2 --node tls/store-3 --sidecar tls/s3 --host 127.0.1.1 --host 127.0.1.2 --host 127.0.1.3
for i in 1 2 3; do
	start=$([ $i = 1 ] && echo "--init root.json" || echo "--join store-1:8471")
	# shellcheck disable=SC2086 # two words
	doorward server --data n$i --encryption-key-file encryption.key --listen 127.0.1.$i:8470 --tls-certificate tls/store-$i.crt --tls-key tls/store-$i.key \
		--peer-listen 127.0.1.$i:8471 --peer-advertise store-$i:8471 --peer-certificate tls/store-$i.crt --peer-key tls/store-$i.key --peer-authority tls/ca.crt $start >n$i.log 2>&1 &
	echo $! >n$i.pid
	until [ -s root.json ]; do sleep 0.1; done
done
doorward sidecar --nodes store-1:8471 --certificate tls/s3.crt --key tls/s3.key --authority tls/ca.crt --state s3 \
	--socket "" --proxy nginx --endpoints s3.example.org >s3.log 2>&1 &
AWS_ACCESS_KEY_ID=$(sed -n 's/.*"access_key_id": "\(.*\)".*/\1/p' root.json)
AWS_SECRET_ACCESS_KEY=$(sed -n 's/.*"secret_access_key": "\(.*\)".*/\1/p' root.json)
export AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY DOORWARD_ENDPOINT=https://127.0.1.1:8470
# By itself the leader gives a vote after ten seconds.
for i in 2 3; do timeout 30 sh -c "until doorward cluster promote --force store-$i:8471; do sleep 0.2; done" >promotions 2>&1; done
doorward cluster wait --voters 3
doorward status --ready --endpoint http://127.0.0.1:8475 --wait 30s
# An anonymous request is decided: 403, not 503.
decided() {
	code=$(curl -s -o /dev/null -w '%{http_code}' -H 'X-Original-Method: GET' -H 'X-Original-URI: /bucket/key' -H 'X-Original-Scheme: https' -H 'X-Real-IP: 127.0.0.1' -H 'Host: s3.example.org' http://127.0.0.1:8475/auth/nginx)
	[ "$code" = 403 ] || { echo "the sidecar answers $code"; exit 1; }
}
decided

echo "no name can be looked up"
echo '127.0.0.1 localhost' >/etc/hosts
doorward user create without-dns
leader=$(doorward cluster status | sed -n 's/.* store-\([123]\):8471 *leader .*/\1/p')
export DOORWARD_ENDPOINT=https://127.0.1.$((leader % 3 + 1)):8470
kill -KILL "$(cat "n$leader.pid")"
for _ in $(seq 30); do
	doorward user create without-leader --timeout 3s >refusal 2>&1 || doorward user show without-leader >/dev/null 2>&1 && written=yes && break
	sleep 0.5
done
[ "${written-}" ] || { cat refusal; doorward cluster status; exit 1; }
decided
doorward user show without-dns
