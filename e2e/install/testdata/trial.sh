# A user works with the services of `make run`, and an administrator then follows docs/production.md.
set -eux -o pipefail
until_() { for _ in $(seq 600); do if "$@" >/dev/null 2>&1; then return; fi; sleep 0.1; done; "$@"; }
refused() { if "$@"; then return 1; fi; }
explain() {
	set +ex
	journalctl --no-pager -o cat | grep -v level=INFO | tail -n 40
	echo "failed: $1"
}
trap 'status=$? command=$BASH_COMMAND; [ $status = 0 ] || explain "$command"; exit $status' EXIT
# follow N runs the Nth block of commands of the guide.
follow() {
	awk -v n="$1" '/^```/ { inside = /^```sh/ && ++seen == n; next } inside' /run/test/production.md | grep . >commands.sh
	. ./commands.sh >output
}
# request KEY:SECRET PATH [OPTION...] sends one S3 request, and fails unless it succeeds.
request() { curl -sSf --cacert ca.crt --aws-sigv4 aws:amz:us-east-1:s3 --user "$1" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:3}" "$s3$2"; }

if dpkg -s doorward >/dev/null 2>&1; then dpkg -P doorward; fi
dpkg -i doorward.deb
command=$(sed -n 's/^\t@exec $(BIN)\/\(doorward dev .*\)/\1/p' Makefile)
echo '127.0.0.1 localhost s3.example.org' >/etc/hosts
useradd --create-home trial
cd /home/trial
doorward tls init --dir ca
doorward tls issue --dir ca --kind node --name s3 --host s3.example.org
cp ca/ca.crt .

setpriv --reuid trial --regid trial --clear-groups $command >trial.log 2>&1 &
trial=$!
until_ grep 'Ctrl-C stops it' trial.log
eval "$(grep '^ *export ' trial.log)"
admin=admin:$AWS_SECRET_ACCESS_KEY bob=bob:Correct-Horse-7 s3=http://127.0.0.1:8080
doorward bucket create notes
doorward user create bob --secret-key "${bob#*:}" --bucket notes --access read,write,delete
aws --endpoint-url $s3 s3api put-bucket-versioning --bucket notes --versioning-configuration Status=Enabled
request "$bob" /notes/plan -X PUT -d first
request "$bob" /notes/plan -X PUT -d second -H 'x-amz-meta-author: bob'
request "$bob" /notes/gone -X PUT -d gone
request "$bob" /notes/gone -X DELETE
setup=$(grep '^doorward setup' /run/test/production.md)
refused $setup 2>denial
grep 'is still running' denial
kill -TERM $trial
wait $trial
unset "${!AWS_@}" "${!DOORWARD_@}"

# Root writes through no link that the owner of the trial has prepared.
echo unchanged >/etc/protected
ln -s /etc/protected .doorward/node/root.key
ln -s /etc/protected .doorward/node/root-pair-owed.tmp
refused $setup 2>denial
grep 'node/root.key does not belong to a trial' denial
rm .doorward/node/root.key

# The command is killed in one step after the other, and the guide's run finishes it.
mkfifo progress
for step in Write Copy 'Start the file' 'Start the store' Create 'Start the gateway'; do
	setsid $setup 2>progress &
	exec 3<progress
	grep -m 1 -E "^($step|Start the gateway)" <&3 # a late kill lets the previous run get further
	kill -KILL -- -$! || true
	wait $! || test $? = 137
	until_ refused kill -0 -- -$! # until its exec, a child shares the lock of setup
	exec 3<&-
done
follow 1
grep ' notes$' output
test "$(stat -c %U /etc/protected) $(cat /etc/protected)" = 'root unchanged'
s3=https://s3.example.org

# Keys, permissions, objects, metadata, versions and deletions are as they were.
test "$(request "$bob" /notes/plan)" = second
request "$bob" /notes/plan --head | grep -i 'x-amz-meta-author: bob'
refused request "$bob" /notes/gone
refused request "$bob" /photos/mountains.jpg
request "$admin" /photos/mountains.jpg -o photo.jpg
test "$(request "$admin" '/notes?prefix=plan&versions=' | grep -o '<Version>' | wc -l)" = 2
refused curl -sf http://127.0.0.1:9000/notes/plan

# The logs continue, without a gap.
request "$bob" /notes/later -X PUT -d later
systemctl restart doorward-gateway
until_ curl -sf http://127.0.0.1:8476/readyz
doorward activity s3://notes/ --user bob >events 2>&1
grep notes/gone events
grep notes/later events
refused grep Gap events
doorward audit tail --search bob >calls
grep 'POST /v1/users' calls
doorward audit verify /var/lib/doorward/audit
doorward history --about user/bob | grep bob

# Links, the console's files and new buckets work at the new addresses.
test "$(curl -sSfL --cacert ca.crt "$(AWS_ACCESS_KEY_ID=admin AWS_SECRET_ACCESS_KEY=${admin#*:} doorward link create s3://notes/plan | grep -o 'https://[^ ]*')")" = second
curl -sSf --cacert ca.crt -o /dev/null $s3:8470/console/
curl -sSfi --cacert ca.crt -X OPTIONS -H "Origin: $s3:8470" -H 'Access-Control-Request-Method: PUT' $s3/notes/plan | grep -i "allow-origin: $s3:8470"
doorward bucket create reports
isBilled() { doorward usage --bucket photos --by bucket --output csv | grep -E ',[1-9][0-9]*,[1-9][0-9]*$'; }
until_ isBilled

follow 2
refused request "$admin" /notes/plan
doorward user delete doorward-backup --cascade
systemctl disable --now doorward-backup.timer
rm -r .doorward
$setup >output # A later run needs no trial, and restores nothing that was removed.
grep 'No backup was made' output
refused doorward user show doorward-backup
for unit in doorward doorward-objects doorward-gateway; do systemctl is-enabled $unit; done
dpkg -r doorward
refused systemctl is-active doorward-objects
test -s /var/lib/doorward-objects/s3/notes/plan
echo done
