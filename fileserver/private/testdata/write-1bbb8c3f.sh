#!/usr/bin/env bash
# Writes 1bbb8c3f.tar.gz with the doorward-s3 of that release, whose path is the argument.
set -euo pipefail
archive=$(cd "$(dirname "$0")" && pwd)/1bbb8c3f.tar.gz
data=$(mktemp -d /tmp/doorward.XXXX)
exec 3> >("$1" "$data/s" "$data/s3" "$data/backend" >/dev/null)
echo key:secret >&3
until [ -S "$data/s" ]; do sleep 0.1; done
s3() {
	sleep 0.02 # gives each step its own modification time
	curl -sS --fail-with-body --unix-socket "$data/s" --aws-sigv4 aws:amz:us-east-1:s3 --user key:secret \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -H "Content-Type: ${type:-text/plain}" -X "$1" "http://s3/$2" "${@:3}"
}
tagging='<Tagging><TagSet><Tag><Key>team</Key><Value>physics</Value></Tag></TagSet></Tagging>'
versioning='<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'

s3 PUT plain
s3 PUT 'plain?tagging=' -d "$tagging" -H "Content-MD5: $(printf %s "$tagging" | openssl md5 -binary | base64)"
type=text/csv s3 PUT plain/dir/tagged -d tagged -H 'x-amz-tagging: public=yes' -H 'x-amz-meta-author: alice'
s3 PUT plain/folder/
s3 PUT plain/replaced -d open -H 'x-amz-tagging: public=yes'
s3 PUT plain/replaced -d confidential
long=$(printf 'v%.0s' {1..250})
s3 PUT plain/large -d large -H "x-amz-meta-note: $long$long$long$long$long$long$long$long" \
	-H "x-amz-tagging: $(for i in {0..8}; do printf 'k%s=%s&' "$i" "$long"; done)k9=$long"
upload=$(s3 POST 'plain/unfinished?uploads=' -H 'x-amz-tagging: part=yes' | sed -n 's,.*<UploadId>\(.*\)</UploadId>.*,\1,p')
s3 PUT "plain/unfinished?partNumber=1&uploadId=$upload" -d unfinished
s3 PUT plain/meta/versioning -d collision

s3 PUT versioned
s3 PUT versioned/a -d a0 -H 'x-amz-tagging: n=0'
s3 PUT 'versioned?versioning=' -d "$versioning"
s3 PUT versioned/a -d a1 -H 'x-amz-tagging: n=1'
s3 PUT versioned/a -d a2 -H 'x-amz-tagging: n=2'
s3 PUT versioned/deleted -d d1
s3 DELETE versioned/deleted
s3 PUT versioned/again -d g1
s3 DELETE versioned/again
s3 PUT versioned/again -d g2

exec 3>&-
wait $!
tar -C "$data" --format=pax --pax-option=delete=atime,delete=ctime --owner=0 --group=0 --numeric-owner --sort=name \
	--exclude=.vgwlocks -czf "$archive" backend s3
rm -r "$data"
