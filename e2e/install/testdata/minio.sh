# A host has MinIO with TLS, a region and 20 buckets. An administrator follows docs/replace-minio.md while an application writes.
set -eux -o pipefail
until_() {
	for _ in $(seq 600); do
		if "$@" >/dev/null 2>&1; then return; fi
		sleep 0.1
	done
	"$@"
}
refused() { if "$@"; then return 1; fi; }
explain() {
	set +ex
	journalctl --no-pager -o cat | grep -v level=INFO | tail -n 20
	tail -n 40 output
	echo "failed: $1"
}
trap 'status=$? command=$BASH_COMMAND; [ $status = 0 ] || explain "$command" >&3; exit $status' EXIT
exec 3>&1
BASH_XTRACEFD=3
# block LANGUAGE N prints the Nth such block of the guide.
block() { awk -v start='```'"$1" -v n="$2" '/^```/ { inside = $0 == start && ++seen == n; next } inside' /run/test/replace-minio.md | grep .; }
follow() {
	block sh "$1" >commands.sh
	. ./commands.sh >output 2>&1
}
# request KEY:SECRET PATH [OPTION...] sends one S3 request, and fails unless it succeeds.
request() { curl -sSf --aws-sigv4 aws:amz:eu-central-1:s3 --user "$1" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:3}" "$s3$2"; }
run_restic() { AWS_ACCESS_KEY_ID=backup AWS_SECRET_ACCESS_KEY=${backup#*:} RESTIC_PASSWORD=password restic --cacert "$CURL_CA_BUNDLE" -o s3.region=eu-central-1 --no-cache -q -r "s3:$s3/restic" "$@"; }
# write creates, replaces and deletes objects, and mirrors each acknowledged write in a directory.
write() {
	set +x
	for ((n = 1; ; n++)); do
		key=$((n % 40))
		if [ -e stop ]; then
			return
		elif ((n % 7 == 0)); then
			request "$app" /uploads/$key --retry 120 -X DELETE
			rm -f acknowledged/$key
		else
			request "$app" /uploads/$key --retry 120 -X PUT -d "$(printf %08d $n)"
			printf %08d $n >acknowledged/$key
		fi
		# Stop overwriting after the switch, so that a lost write stays visible.
		if grep -q 'bucket uploads: served from' output; then return; fi
	done
}
certify() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 "$@"; }
preflight() {
	curl -si -X OPTIONS -H 'Origin: https://app.example.org' -H 'Access-Control-Request-Method: PUT' $s3/uploads/a |
		grep -i '^access-control-allow-origin: https://app.example.org'
}
# list_headers prints the names of the stored headers of an object.
list_headers() { request "$app" "$1" -I | tr A-Z a-z | grep -oE '^(x-amz-meta[a-z-]*|expires|cache-control|content-(language|disposition))' | sort | xargs; }
list_originals() { find /mnt/data/* -type f -not -path '*/uploads/*' -not -path '*/doorward-access-log/*' -exec md5sum {} + | sort; }

if dpkg -s doorward >/dev/null 2>&1; then dpkg -P doorward; fi
dpkg -i doorward.deb
ln -sf "$PWD/mc" /usr/bin/mc
echo '127.0.0.1 localhost s3.example.org' >/etc/hosts
mkdir -p /mnt/data /root/move/{acknowledged,files,found}
cd /root/move
root=minioroot:Root/Secret+1 app=app:Correct-Horse-7 backup=backup:Correct-Horse-8 admin=admin:Correct-Horse-9
readonly s3=https://s3.example.org:9000 certs=/etc/minio/certs
export CURL_CA_BUNDLE=$certs/CAs/ca.crt AWS_EC2_METADATA_DISABLED=true
mkdir -p $certs/CAs /root/.mc/certs
certify -subj /CN=authority -keyout ca.key -out $CURL_CA_BUNDLE
certify -subj /CN=s3 -keyout $certs/private.key -out $certs/public.crt -CA $CURL_CA_BUNDLE -CAkey ca.key -addext subjectAltName=DNS:s3.example.org
cp -r $certs/CAs /root/.mc/certs
echo "MINIO_OPTS='--address :9000 --certs-dir $certs'" >/etc/default/minio
cat >/etc/systemd/system/minio.service <<END
[Service]
Type=notify
Environment=MINIO_ROOT_USER=${root%:*} MINIO_ROOT_PASSWORD=${root#*:} MINIO_SITE_REGION=eu-central-1 MINIO_CI_CD=1 MINIO_UPDATE=off MINIO_CALLHOME_ENABLE=off HOME=/root
EnvironmentFile=/etc/default/minio
ExecStart=/run/test/minio server \$MINIO_OPTS /mnt/data
[Install]
WantedBy=multi-user.target
END
systemctl enable --now minio
until_ request "$root" /
mc alias set minio $s3 "${root%:*}" "${root#*:}"
for key in "$app" "$backup" "$admin"; do
	mc admin user add minio "${key%:*}" "${key#*:}"
	mc admin policy attach minio readwrite --user "${key%:*}"
done
mc mb minio/project-{1..14} minio/{empty,media,restic,uploads,website}
mc mb --with-lock minio/vault
for name in project-{1..14} vault website; do
	request "$app" /$name/name -X PUT -d $name -H 'x-amz-meta-author: app'
done
mc retention set compliance 1d minio/vault/name
mc anonymous set download minio/website
head -c 20M /dev/urandom >files/large
mc cp -q files/large minio/media/large
seq 5000 | gzip >page.gz
request "$app" /website/page -T page.gz -H 'Content-Encoding: gzip' -H 'Content-Type: text/html'
keys='item/large/image caf%C3%A9 cafe%CC%81 two%0Alines %20a%2Bb%2520 d/e d.e'
for key in $keys item; do
	request "$app" "/media/$key" -X PUT -d "$key"
done
request "$app" /website/headers -X PUT -d x -H 'Expires: Thu, 01 Jan 2099 00:00:00 GMT' \
	-H 'Cache-Control: no-cache' -H 'Content-Language: de' -H 'Content-Disposition: inline'
list_headers /website/headers | grep expires
preflight
run_restic init
run_restic backup files

echo "$root" >backend.key
refused doorward setup --backend http://s3.example.org:9000 --backend-key-file backend.key 2>denial
grep 'expects TLS' denial
refused doorward setup --backend $s3 --backend-key-file backend.key 2>denial
grep -e --ca-bundle denial
for n in 1 2 3 4; do
	follow $n
done
test "$(curl -sSf https://s3.example.org/website/name)" = website
block text 1 >/etc/default/minio
follow 5
refused request "$app" /doorward-access-log 2>denial
grep 403 denial
refused request "$root" /website/name
preflight
follow 6
test "$(cat output)" = /mnt/data/media/item/large/image
request "$app" /media/item -X DELETE
follow 6
test ! -s output
follow 7
follow 8
list_originals >originals
refused doorward-move-buckets main builtin project-1 2>denial
grep 'hides item/image' denial
write 2>writer.log &
writer=$!
until_ test -e acknowledged/39
follow 9
cp output moved
refused grep 'hides item/image' moved
touch stop
wait $writer
grep -c 503 writer.log
refused doorward setup --remove-old-storage
follow 10
request "$admin" '/vault/name?retention=' | grep COMPLIANCE
refused preflight
follow 11
follow 12
refused block sh 13
refused systemctl is-active minio
list_originals | diff originals -

# The applications' keys, objects, metadata and policies work without MinIO.
for key in $(request "$app" /uploads | grep -oP '(?<=<Key>)[^<]*'); do
	request "$app" "/uploads/$key" -o "found/$key"
done
diff -r acknowledged found
for name in project-{1..14} vault; do
	test "$(request "$app" /$name/name -D headers)" = $name
	grep -i 'x-amz-meta-author: app' headers
done
for key in $keys; do
	test "$(request "$app" "/media/$key")" = "$key"
done
request "$admin" /empty
preflight
curl -sSf $s3/minio/health/live
aws --endpoint-url $s3 s3 mb s3://later
doorward setup | grep -F $s3
test "$(list_headers /website/headers)" = 'cache-control content-disposition content-language x-amz-meta-btime x-amz-meta-mtime'
request "$app" /media/large | cmp files/large
curl -sSf -D headers $s3/website/page | cmp page.gz
grep -i 'content-encoding: gzip' headers
refused curl -sf $s3/project-1/name
run_restic check --read-data
run_restic restore latest --target restored
cmp files/large restored/files/large
run_restic backup files

# MinIO's user backup has not replaced that of the nightly job.
systemctl start doorward-backup
AWS_ACCESS_KEY_ID=backup AWS_SECRET_ACCESS_KEY=${backup#*:} refused doorward backup save store.age --passphrase-file /etc/doorward/backup.pass 2>denial
grep SaveSnapshot denial
doorward status

# The guide shows real output, except for the lines with an ellipsis.
block text 2 | grep -vx '…' >shown
tail -n 40 moved
refused grep -vxFf moved shown
echo done
