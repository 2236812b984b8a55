# Follows the first screen of the README, whose commands are in the files run, user, credentials and before of this empty
# folder, in a new clone of what the checkout $1 has. There is no network but loopback: Go finds modules in
# its cache, and what it has compiled before, so that this does not take minutes each time.
set -eu -o pipefail
ip link set lo up
go=$(go env GOROOT)
GOCACHE=$(go env GOCACHE) GOPROXY=file://$(go env GOMODCACHE)/cache/download
export GOCACHE GOPROXY GOSUMDB=off GOFLAGS="-modcacherw ${GOFLAGS-}"
versitygw=$1/bin/versitygw

# A commit with a fixed date, as in module.sh.
export HOME=$PWD/home GIT_CONFIG_SYSTEM=/dev/null
mkdir home
git config --global user.name test
git config --global user.email test@example.com
git config --global safe.directory '*'
git init -q --bare repository
git --git-dir repository --work-tree "$1" add -A
GIT_AUTHOR_DATE=2026-01-01T00:00:00Z GIT_COMMITTER_DATE=2026-01-01T00:00:00Z git --git-dir repository --work-tree "$1" commit -qm checkout
clone="Next year's évaluations of object storage (R&D), in a folder whose path is too long for a socket"
git clone -q repository "$clone"
rm home/.gitconfig

# The programs of every Debian, and those that the README names.
mkdir programs
for package in $(dpkg-query -W -f '${Essential} ${Package}\n' | sed -n 's/^yes //p') make git awscli; do
	{ dpkg -L "$package" 2>/dev/null || true; } | { grep -E '^(/usr)?/s?bin/[^/]+$' || true; } | while read -r program; do
		ln -sf "$program" programs
	done
done
for program in awk sh aws ip ss; do ln -sf "$(command -v $program)" programs; done # alternatives, and what this script needs
ln -s "$go/bin/go" "$go/bin/gofmt" programs
programs=$PWD/programs
export PATH=$programs
for variable in ${!AWS_@} ${!DOORWARD_@} ${!XDG_@}; do unset $variable; done
cd "$clone"
set -x

# Each program that runs until it is stopped has a terminal, which a Ctrl-C reaches as a whole.
set -m
start() { # FILE SAID: runs the commands of FILE until they say that they serve
	PATH=$programs bash -eu "$1" >"$2" 2>&1 &
	terminal=$!
	{ set +x; } 2>/dev/null
	until grep -q 'Ctrl-C stops it' "$2"; do
		kill -0 $terminal || { cat "$2"; exit 1; }
		sleep 0.1
	done
	set -x
	eval "$(grep -E '^ *(export|unset) ' "$2")"
}
stop() {
	kill -INT -- -$terminal
	wait $terminal || true
	if grep -E 'panic|level=(WARN|ERROR)' "$1"; then exit 1; fi
}
trap 'kill -KILL -- -$terminal 2>/dev/null || true' EXIT

export AWS_SESSION_TOKEN=stale AWS_PROFILE=work AWS_REGION=eu-west-1
start ../run ../first
bash -euc '. ../user; . ../credentials' 2>&1 | tee ../contract
test "$(grep -oE '\(AccessDenied\) when calling the \w+' ../contract | awk '{ print $NF }' | xargs)" = 'ListObjectsV2 DeleteObject'
grep -x hello .doorward/s3/photos/carol.txt
doorward user show carol | grep '1001.*1001'
AWS_ACCESS_KEY_ID=$(awk 'tolower($0) ~ /^access key/ { id = $NF } END { print id }' ../contract) \
	AWS_SECRET_ACCESS_KEY=$(awk '/^Secret/ { secret = $NF } END { print secret }' ../contract) \
	aws --endpoint-url http://127.0.0.1:8080 s3 cp s3://photos/carol.txt - | grep -x hello
test -s mountains.jpg
eval "$(grep '^ *echo hello | aws ' ../first)"
bin/doorward user list | grep '^alice '
bin/doorward refused --output csv | grep 's3:DeleteObject'
bin/doorward access s3://photos --output csv | grep alice
secret=$AWS_SECRET_ACCESS_KEY
# Nothing listens for other machines, and nobody but the owner gets at the data.
ss -Hltn >../listening
grep -F 127.0.0.1:8080 ../listening
test -z "$(awk '{ print $4 }' ../listening | grep -v '^127\.0\.0\.1:')"
test "$(stat -c %a .doorward .doorward/backend | xargs)" = '700 700'
if grep -r -a -F -e "$secret" .doorward; then exit 1; fi
test -z "$(git status --porcelain | grep -v -e mountains.jpg -e read.json)"
stop ../first

# The same again, with the same data.
start ../run ../second
diff <(grep -v -E '^(go:|Compiling|doorward: stopping)' ../first) ../second
aws --endpoint-url http://127.0.0.1:8080 s3 cp s3://photos/hello.txt - | grep hello
bin/doorward refused --output csv | grep 's3:DeleteObject'

# A secret key that somebody has set is not shown. The refused request is made once, and kept.
printf Chosen-by-a-person-1 | bin/doorward user secret admin --secret-key -
stop ../second
start ../run ../chosen
if grep -e Chosen-by -e "$secret" -e AWS_SECRET_ACCESS_KEY ../chosen; then exit 1; fi
export AWS_SECRET_ACCESS_KEY=Chosen-by-a-person-1
bin/doorward user grant alice --bucket photos --access delete
stop ../chosen
start ../run ../allowed
test "$(bin/doorward refused --user alice --output csv | grep -c 's3:DeleteObject')" = 1
aws --endpoint-url http://127.0.0.1:8080 s3 ls s3://photos/mountains.jpg
stop ../allowed

# An S3 server of one's own.
mkdir objects objects/reports
printf '[default]\naws_access_key_id = backend\naws_secret_access_key = backend-secret\n' | install -D -m 600 /dev/stdin ~/.aws/credentials
ROOT_ACCESS_KEY=backend ROOT_SECRET_KEY=backend-secret "$versitygw" --quiet --port 127.0.0.1:9000 posix objects >../versitygw.log 2>&1 &
server=$!
trap 'kill -KILL -- -$terminal -$server 2>/dev/null || true' EXIT
until (: </dev/tcp/127.0.0.1/9000) 2>/dev/null; do
	kill -0 $server || { cat ../versitygw.log; exit 1; }
	sleep 0.1
done
start ../before ../third
aws --endpoint-url http://127.0.0.1:8080 s3 ls | grep reports
stop ../third
