#!/usr/bin/env bash
# Writes c620e331.tar.gz with the doorward-s3 of that release, whose path is the argument.
set -euo pipefail
archive=$(cd "$(dirname "$0")" && pwd)/c620e331.tar.gz
data=$(mktemp -d /tmp/doorward.XXXX)
exec 3> >("$1" "$data/s" "$data/s3" "$data/backend" >/dev/null)
echo key:secret >&3
until [ -S "$data/s" ]; do sleep 0.1; done
s3() {
	sleep 2 # gives each step its own date
	curl -sS --fail-with-body --unix-socket "$data/s" --aws-sigv4 aws:amz:us-east-1:s3 --user key:secret \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -H 'Content-Type: text/plain' -X "$1" "http://s3/$2" "${@:3}"
}
configure() {
	s3 PUT "$1" -d "$2" -H "Content-MD5: $(printf %s "$2" | openssl md5 -binary | base64)"
}
versioning() {
	configure 'bucket?versioning=' "<VersioningConfiguration><Status>$1</Status></VersioningConfiguration>"
}
# upload records the date that the release reports for the current object, in the file dates.
upload() {
	s3 PUT "$1" -d "$2"
	s3 GET "$1" -w ' %header{last-modified}\n' >>"$data/dates"
}

s3 PUT bucket
versioning Enabled
upload bucket/a one
versioning Suspended
upload bucket/a null
versioning Enabled
upload bucket/a three
upload bucket/a four
upload bucket/restored restored
marker=$(s3 DELETE bucket/restored -w '%header{x-amz-version-id}')
s3 DELETE "bucket/restored?versionId=$marker"
upload bucket/deleted deleted
s3 DELETE bucket/deleted

s3 PUT vault -H 'x-amz-bucket-object-lock-enabled: true'
upload vault/dump before
rule='<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>30</Days></DefaultRetention></Rule>'
configure 'vault?object-lock=' "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>$rule</ObjectLockConfiguration>"
upload vault/dump after

exec 3>&-
wait $!
tar -C "$data" --format=pax --pax-option=delete=atime,delete=ctime --xattrs --owner=0 --group=0 --numeric-owner --sort=name \
	-czf "$archive" backend s3 dates
rm -r "$data"
