# An administrator follows docs/shared-files.md, from an existing directory to files that belong to their user.
set -eux -o pipefail
until_() { for _ in $(seq 600); do if "$@" >/dev/null 2>&1; then return; fi; sleep 0.1; done; "$@"; }
refused() { if "$@"; then return 1; fi; }
explain() {
	set +ex
	journalctl --no-pager -o cat | grep -v level=INFO | tail -n 40
	echo "failed: $1"
}
trap 'status=$? command=$BASH_COMMAND; [ $status = 0 ] || explain "$command"; exit $status' EXIT
# block PAGE SECTION N prints the Nth block of commands in a section.
block() { sed -En "/^##? $2/,/^## /p" "$1" | awk -v n="$3" '/^```/ { inside = /^```sh/ && ++seen == n; next } inside' | grep .; }
follow() { block "$@" >commands.sh; . ./commands.sh >output; }
capabilities() { awk -v set="$2:" '$1 == set { print $2 }' /proc/"$(systemctl show -P MainPID "$1")"/task/*/status | sort -u; }

if dpkg -s doorward >/dev/null 2>&1; then dpkg -P doorward; fi
dpkg -i doorward.deb
if name=$(id -nu 1001 2>/dev/null); then userdel "$name"; fi
if name=$(getent group 1001); then groupdel "${name%%:*}"; fi
groupadd --gid 1001 alice
useradd --uid 1001 --gid 1001 alice
mkdir -p /srv/data/archive
echo old >/srv/data/archive/old.txt
ln -s old.txt /srv/data/archive/link.txt

# A failed check fails the start, and names its remedy.
echo gateway:secret >/etc/doorward/backend.key
refused systemctl start doorward-s3@srv-data
systemctl stop doorward-s3@srv-data
remedy() { journalctl -o cat -u doorward-s3@srv-data | grep -F "install -d -o $(id -u doorward-s3) -m 700 /srv/data/.doorward"; }
until_ remedy
rm /etc/doorward/backend.key

# A user who has prepared the access log's bucket does not get the log.
install -d -o alice /srv/data/doorward-access-log
refused doorward setup --shared /srv/data 2>denial
grep 'doorward-access-log exists, but is not a directory of the system user doorward-s3' denial
rmdir /srv/data/doorward-access-log

# As with root_squash, root cannot change owners on this mount. The remedy runs below it.
mknod /dev/fuse c 10 229
bindfs --chown-deny -o nonempty /srv/data /srv/data
refused doorward setup --shared /srv/data 2>denial
umount /srv/data
grep root_squash denial
env -C /srv/data sh -c "$(grep -o 'install -d .*' denial)"

follow shared-files.md 'Serve a shared' 1
grep ' archive$' output
grep -zx 7d "/proc/$(systemctl show -P MainPID doorward-s3@srv-data)/cmdline"
test "$(capabilities doorward-s3@srv-data CapPrm)" = 00000000000000c0 # CAP_SETGID and CAP_SETUID
test "$(capabilities doorward-s3@srv-data CapBnd)" = 00000000000000c0
test "$(capabilities doorward-gateway CapBnd)" = 0000000000000400 # CAP_NET_BIND_SERVICE
refused runuser -u alice -- test -w /run/doorward-s3/srv-data.sock

follow shared-files.md "A user's folder" 1
grep -E '^-rw-r----- 1 alice alice 6 .* one.txt$' output
test "$(stat -c '%U:%G %a' /srv/data/lab/alice/runs)" = 'alice:alice 750'
runuser -u alice -- sh -c 'echo again >>/srv/data/lab/alice/runs/one.txt'
test "$(alice s3 cp s3://lab/alice/runs/one.txt - | xargs)" = 'hello again'
test "$(alice s3 cp s3://archive/link.txt -)" = old

# The role of the guide's profile keeps her IDs.
role=$(sed -n 's/^role_arn = //p' shared-files.md)
alice sts assume-role --role-arn "$role" --role-session-name job --output text --query 'Credentials.[AccessKeyId,SecretAccessKey,SessionToken]' >session
read -r key secret token <session
echo job | AWS_ACCESS_KEY_ID=$key AWS_SECRET_ACCESS_KEY=$secret AWS_SESSION_TOKEN=$token aws --endpoint-url http://127.0.0.1:8080 s3 cp - s3://lab/alice/job.txt
test "$(stat -c %U /srv/data/lab/alice/job.txt)" = alice

follow shared-files.md 'A project folder' 1
systemctl restart doorward-s3@srv-data # instead of waiting a minute
until_ alice s3 ls s3://lab
follow shared-files.md 'A project folder' 2
grep -E '^-rw-rw---- 1 alice climate 8 .* results.txt$' output

# The remedy for a bucket that cannot be created works.
refused alice s3 mb s3://notes 2>denial
sh -c "$(grep -o 'install -d .*' denial)"
echo note | alice s3 cp - s3://notes/a
test "$(stat -c %U /srv/data/notes/a)" = alice

# A bucket on another mount has its state there.
mount --make-rshared / # as systemd does outside containers
mkdir -p /srv/remote /mnt/lustre
mountRemote() {
	bindfs -f --multithreaded --enable-lock-forwarding -o attr_timeout=0,entry_timeout=0 /srv/remote /mnt/lustre &
	remote=$!
	until_ mountpoint /mnt/lustre
}
mountRemote
install -d -o alice /mnt/lustre/scans /srv/data/pi_smith
listing() { sed -n "/^## Other directories/,/^## /p" shared-files.md | sed -n "/^\`\`\`$1/,/^\`\`\`\$/p" | grep -v '^```'; }
listing text >/etc/doorward/s3.buckets
follow shared-files.md 'Other directories' 1
sed -i 's|^OPTIONS="\?|&--buckets /etc/doorward/s3.buckets |' /etc/doorward/s3.env
mkdir /etc/systemd/system/doorward-s3@srv-data.service.d
listing ini >/etc/systemd/system/doorward-s3@srv-data.service.d/override.conf
systemctl daemon-reload
systemctl restart doorward-s3@srv-data
until_ alice s3 ls s3://pi-smith
head -c 9M /dev/zero | alice s3 cp - s3://scans/large
test "$(stat -c '%U %s' /mnt/lustre/scans/large)" = 'alice 9437184'
test -d /mnt/lustre/.doorward/buckets/scans/uploads

# The server starts while that mount hangs, and serves a new mount without a restart.
systemctl stop doorward-s3@srv-data
kill -STOP $remote
timeout 80 systemctl start doorward-s3@srv-data
until_ alice s3 ls s3://pi-smith
echo other | alice s3 cp - s3://pi-smith/a
umount -c -f -l /mnt/lustre
kill -KILL $remote
mountRemote
until_ alice s3 cp /etc/machine-id s3://scans/again
cmp /etc/machine-id /srv/remote/scans/again

hasNoNote() { doorward user show alice >shown && ! grep 'POSIX note' shown; }
until_ hasNoNote

systemctl stop doorward-gateway # which writes the access log
find /srv/data/doorward-access-log -name '*.json.gz' -exec zcat {} + | grep alice/runs/one.txt

dpkg -r doorward
refused systemctl is-active doorward-s3@srv-data
test ! -L /etc/systemd/system/multi-user.target.wants/doorward-s3@srv-data.service
test -s /srv/data/lab/alice/runs/one.txt
echo done
