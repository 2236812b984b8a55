# The first year of a site with the built-in S3 server. Its objects are backed up and restored with the commands of the guides.
. ./year.sh
export AWS_DEFAULT_REGION=eu-central-1
data=/var/lib/doorward-objects first=store-1
objects() { /usr/bin/python3 objects.py "$@"; }

mount_disks() {
	mkdir -p disk-$first vault
	on $first "mount --mkdir --bind /run/test/disk-$first $data
		mount --mkdir --bind /run/test/vault /mnt/backup"
}

# rejected TEXT COMMAND... requires that a command fails with a message.
rejected() {
	fails "${@:2}" >output 2>&1
	grep -- "$1" output || { cat output; false; }
}

# check_objects compares the content, ETag, date, metadata and locks of each version with those at the time of the backup.
check_objects() {
	eventually objects check_locks ledger photos
	objects describe ledger photos | diff expected -
}

stays_stopped() {
	fails on $first 'systemctl start doorward-objects'
	test "$(on $first 'systemctl show -P SubState doorward-objects')" = failed
}

# replace_first_host SPARE gives a new host the name, the address and the kept files of the first one, but no objects.
replace_first_host() {
	lose $first
	first=$1
	rename_to_first $first
	mount_disks
}

doorward tls init --dir ca
for host in store-1 store-2 store-3; do doorward tls issue --dir ca --kind node --name $host --host $host; done

begin 'set up the last release, and upgrade'
install_release
mount_disks
on store-1 "doorward setup $(tls_flags store-1) --builtin --region $AWS_DEFAULT_REGION
	cp /etc/doorward/admin.json /var/lib/doorward/encryption.key /run/test
	ln -s /run/test/doorward.deb doorward-new-amd64.deb
	. /etc/doorward/client.sh"
eval "$(doorward env admin.json)"
objects fill ledger
configure store-1 gateway.yaml <<<'access_log.keep_days: 400'
follow store-1 upgrade.md 'dpkg -i'
eventually admin status --ready
eventually objects check_locks ledger
objects fill photos
eventually grep -r 400 disk-store-1/s3/doorward-access-log/retention

begin 'add two nodes'
for host in store-2 store-3; do
	admin cluster token create --kind node >join.token
	on $host "doorward setup $(tls_flags $host) --region $AWS_DEFAULT_REGION --join store-1 --token-file /run/test/join.token --encryption-key-file /run/test/encryption.key"
done
admin cluster wait --voters 3

begin 'back up the objects during writes'
{ objects write photos >acknowledged && touch writer-stopped; } &
eventually grep dump acknowledged
on store-1 "doorward-s3 --verify $data"
test ! -e writer-stopped
# The server stays stopped until the writer has noticed, so the copy must have every write.
block object-backups.md '#!/bin/bash' >copy-objects
on store-1 "mkdir /mnt/backup/objects; echo mirror >/mnt/backup/objects/kept
	systemctl() { command systemctl \"\$@\" && timeout 120 sh -c 'until test -e /run/test/writer-stopped; do sleep 0.1; done'; }
	(export -f systemctl; bash /run/test/copy-objects)" | grep ' 0 unchecked, 0 unreadable, 0 damaged'
wait $!
eventually objects check_locks photos
objects describe ledger photos >expected
fails grep -vxFf expected acknowledged
latest=/mnt/backup/copies/latest
first_copy=$(readlink vault/copies/latest)

begin 'damage a file, fail to back it up, and restore only that file'
objects fill later
objects describe later >expected-later
on store-1 "truncate -s 4096 $data/s3/photos/large; touch -r $latest/s3/photos/large $data/s3/photos/large"
rejected "(file '.*/s3/photos/large')" on store-1 'bash /run/test/copy-objects'
test "$(readlink vault/copies/latest)" = "$first_copy"
on store-1 'systemctl is-active doorward-objects'
follow store-1 object-backups.md 'touch /var'
rejected $data.restoring on store-1 'bash /run/test/copy-objects'
fails on store-1 'systemctl is-active doorward-objects'
follow store-1 object-backups.md 'cp --preserve'
follow store-1 object-backups.md 'rm /var'
check_objects
objects describe later | diff expected-later -
on store-1 'bash /run/test/copy-objects'
test "$(readlink vault/copies/latest)" != "$first_copy"
grep mirror vault/objects/kept

on store-1 "mount -o remount,bind,ro /mnt/backup
	systemctl start doorward-backup
	sed -i 's/keep_days: 400/keep_days: 90/' /etc/doorward/gateway.yaml # as in an older copy
	tar -cf /run/test/kept.tar /etc/doorward /var/lib/doorward/encryption.key /var/lib/doorward-backup"
on store-1 "doorward-s3 --verify --strict $latest"

begin 'damage a file, and restore its bucket'
on store-1 "dd if=/dev/zero of=$data/s3/photos/large bs=4096 seek=2100 count=1 conv=notrunc
	touch -r $latest/s3/photos/large $data/s3/photos/large"
rejected 'damaged: bucket photos, key "large"' on store-1 "doorward-s3 --verify $data"
follow store-1 object-backups.md 'touch /var'
on store-1 "rm -r $data/{s3,backend/versions}/photos"
follow store-1 object-backups.md 'rsync -aXR'
follow store-1 object-backups.md 'rm /var'
check_objects

begin 'lose the disk, and restore it, at first without attributes'
on store-1 "systemctl stop doorward-objects; rm -r $data/*"
stays_stopped
on store-1 "rsync -a $latest/ $data/"
stays_stopped
rejected 'rsync -aX' on store-1 "doorward-s3 --verify $data"
follow store-1 object-backups.md 'rsync -aX /mnt'
on store-1 'systemctl start doorward-objects'
check_objects

begin 'lose the first host, and bring it back into the cluster'
admin user create newer-than-the-backup
replace_first_host s3-1
follow $first object-backups.md 'rsync -aX /mnt'
eventually doorward --endpoint https://store-2:8470 user create newer-than-the-loss
for flags in '' '--restore /var/lib/doorward-backup' '--join store-2'; do rejected replace-node.md on $first "doorward setup $flags"; done
follow $first replace-node.md '. /etc/doorward/client.sh' | grep 'is now 400 instead of 90'
admin cluster wait --voters 3
admin user show newer-than-the-backup
on $first 'systemctl is-enabled doorward-backup.timer'
check_objects
eventually reports

begin 'lose all hosts, and restore a copy that lacks a bucket'
lose store-2
lose store-3
replace_first_host s3-2
on $first "rsync -aX --exclude photos $latest/ $data/"
rejected 'photos: the S3 server main does not have it' on $first "$(block backups.md 'doorward setup --restore')"
grep 'is now 400 instead of 90' output
fails grep -e 'Doorward is running' -e ledger output
on $first 'grep "keep_days:.*400" /etc/doorward/gateway.yaml'
rejected --without-objects on $first 'doorward setup'
follow $first object-backups.md 'touch /var'
follow $first object-backups.md 'rsync -aXR'
follow $first object-backups.md 'rm /var'
on $first 'doorward setup' | grep 'Doorward is running'
check_objects
grep -r 400 disk-s3-2/s3/doorward-access-log/retention
