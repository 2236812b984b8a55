# A host changes its storage, renews its certificate, is lost, and is rebuilt from the files that `doorward setup` lists.
set -eux -o pipefail
explain() {
	set +ex
	journalctl --no-pager -o cat | grep -v level=INFO | tail -n 20
	cat output
	echo "failed: $1"
}
trap 'status=$? command=$BASH_COMMAND; [ $status = 0 ] || explain "$command"; exit $status' EXIT
eventually() {
	local - deadline=$((SECONDS + 120))
	set +x
	until "$@" >output 2>&1; do
		((SECONDS < deadline))
		sleep 0.2
	done
}
# rejected TEXT COMMAND... requires that a command fails with a message.
rejected() {
	if "${@:2}" >output 2>&1; then return 1; fi
	grep -- "$1" output
}
# block PAGE TEXT prints the commands of a page that contain a text.
block() { awk -v text="$2" 'BEGIN { RS = "```" } sub(/^sh\n/, "") && index($0, text)' "/run/test/$1"; }
request() {
	curl -sSf --cacert ca.crt --aws-sigv4 aws:amz:us-east-1:s3 --user bob:Correct-Horse-7 \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:2}" "https://s3.example.org:8443$1"
}
certify() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj "/CN=$1" -keyout "$1.key" -out "$1.crt" "${@:2}"; }
# issue NAME creates a certificate with an intermediate authority, behind the links that certbot maintains.
issue() {
	certify "$1" -CA issuer.crt -CAkey issuer.key -addext subjectAltName=DNS:s3.example.org
	cat issuer.crt >>"$1.crt"
	ln -sf "$PWD/$1.crt" $live/fullchain.pem
	ln -sf "$PWD/$1.key" $live/privkey.pem
}
serves() {
	for port in 8443 8470; do
		curl -sv --cacert ca.crt https://s3.example.org:$port 2>&1 | grep "subject: CN=$1"
	done
}
lose_host() {
	dpkg --purge doorward
	rm -rf /etc/doorward /var/lib/doorward* /etc/systemd/system/doorward*.d
	unset "${!AWS_@}" "${!DOORWARD_@}"
	dpkg -i /run/test/doorward.deb
}
# put_back PATH... copies kept files, without their owners and times.
put_back() { tar --xattrs --no-same-owner --touch -xf kept.tar -C / "$@"; }
fingerprint() { find /etc/doorward /var/lib/doorward{,-backup} -printf '%p %u %s %T@\n'; }
is_group_gone() { ! kill -0 -- "-$1"; }
is_healthy() {
	doorward status
	doorward status --output json | grep '^  "state": "ok"'
}

cd "$(mktemp -d)"
lose_host
echo '127.0.0.1 localhost s3.example.org' >/etc/hosts
live=/etc/letsencrypt/live/s3.example.org
mkdir -p $live objects
certify ca
certify issuer -CA ca.crt -CAkey ca.key
issue first
ROOT_ACCESS_KEY=old ROOT_SECRET_KEY=old-secret /run/test/versitygw --port 127.0.0.1:9000 --quiet posix objects >/dev/null &
old_server=$!
eventually curl -s http://127.0.0.1:9000

# The gateway gets another port. The key, the CA, the URL and the access key are wrong at first.
echo 'listen: ":8443"' >>/etc/doorward/gateway.yaml
printf '%s\n' s3.example.org $live/fullchain.pem ca.key '' 1 http://127.0.0.1:9001 y old wrong \
	$live/privkey.pem ca.crt http://127.0.0.1:9000 old old-secret | script -qec 'doorward setup' /dev/null
grep -x 'aes256_requests: disks_encrypted' /etc/doorward/gateway.yaml
. /etc/doorward/client.sh
doorward user show doorward-backup
doorward user create bob --secret-key Correct-Horse-7 --policy readwrite
systemctl disable doorward-backup.timer # saves the time of a backup in each further run

# The command and the hook renew the same files.
issue second
doorward setup --tls-certificate $live/fullchain.pem --tls-key $live/privkey.pem
serves second
cmp first.key /etc/doorward/previous-tls.key
block certificates.md RENEWED_LINEAGE >hook
chmod +x hook
issue third
RENEWED_LINEAGE=$live ./hook
RENEWED_LINEAGE=/etc/letsencrypt/live/other ./hook
serves third
test "$(stat -c %U:%a /etc/doorward/s3.example.org.key)" = doorward:600

# The built-in server replaces the first one.
doorward setup --add-storage --builtin
request /notes -X PUT
request /notes/plan -X PUT -d first -H 'x-amz-meta-author: bob'
test -s /var/lib/doorward-objects/s3/notes/plan
rejected 'is at the S3 server main' doorward setup --remove-old-storage
doorward bucket prepare doorward-access-log builtin
doorward bucket freeze doorward-access-log
doorward bucket switch doorward-access-log builtin --accept missing
systemctl enable doorward-backup.timer
doorward setup --remove-old-storage >summary
grep -x "aes256_requests: reject" /etc/doorward/gateway.yaml # the answer was about the old disks
kill $old_server
eventually is_healthy
tar --xattrs -cf kept.tar $(awk '/^  \// { print $1 }' summary)

# A rejected restore changes nothing.
lose_host
restore=$(block backups.md 'doorward setup --restore')
put_back etc/doorward var/lib/doorward-backup var/lib/doorward/{encryption.key,root.json}
cp /var/lib/doorward/encryption.key .
(umask 077; openssl rand -base64 32 >other.key)
backups=(/var/lib/doorward-backup/*)
head -c -10 "${backups[-1]}" >cut.age
for day in $(seq -w 30); do cp "${backups[0]}" "/var/lib/doorward-backup/2020-01-${day}T000000Z.age"; done
before=$(fingerprint)
rejected 'has backups, but no store' doorward setup
rejected 'has no objects' $restore
rejected 'encryption key is not' $restore --without-objects --encryption-key-file other.key
rejected 'failed to decrypt' doorward setup --restore cut.age --without-objects
test "$(fingerprint)" = "$before"

# The copy has another owner, readable secrets and unreadable settings.
put_back var/lib/doorward-objects
chown -R 1234:1234 /etc/doorward
chmod -R a+r /etc/doorward
chmod go= /etc/doorward{,/*.yaml,/*.crt}
$restore
test -z "$(find /etc/doorward -uid 1234 -o -gid 1234)"
test -z "$(find /etc/doorward/{*.key,backup.pass,admin.json} -perm -o=r)"
. /etc/doorward/client.sh
request /notes/plan --head | grep -i 'x-amz-meta-author: bob'
test "$(ls /var/lib/doorward-backup | wc -l)" = 33
test "$(systemctl is-enabled doorward doorward-{gateway,objects,backup.timer} | sort -u)" = enabled
doorward cluster finish-recovery
eventually is_healthy

# The running store is rolled back, by a run that is killed and repeated.
systemctl disable doorward-backup.timer
doorward user create later
rejected --replace-store $restore
mkfifo progress
setsid $restore --replace-store 2>progress &
grep -m 1 '^Restore the store' <progress
kill -KILL -- -$! || true
wait $! || true
eventually is_group_gone $! # until its exec, a child shares the lock of setup
$restore --replace-store
rejected later doorward user show later
former=(/var/lib/doorward/former-*)
doorward cluster lost-changes "${former[0]}" | grep later
test "$(request /notes/plan)" = first
doorward cluster finish-recovery
eventually is_healthy

# The new host already has an empty store, and the objects are lost.
lose_host
doorward setup --builtin
cp -a /var/lib/doorward/encryption.key empty.key
cp -a /var/lib/doorward-gateway stranded
systemctl disable doorward-backup.timer
put_back etc/doorward var/lib/doorward-backup
restore="doorward setup --restore ${backups[-1]} --encryption-key-file encryption.key --replace-store"
rejected 'has no objects' $restore
$restore --without-objects | grep 'notes: the S3 server builtin does not have it'
. /etc/doorward/client.sh
cmp empty.key /var/lib/doorward/former-*/encryption.key.*
test ! -e /var/lib/doorward/root.json
request /notes -X PUT
doorward cluster finish-recovery
eventually is_healthy
cp -a stranded/. /var/lib/doorward-gateway
rejected 'state directory /var/lib/doorward-gateway' doorward setup
echo done
