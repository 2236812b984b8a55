# Packs a commit with its own nfpm.yaml, units, settings and scripts, but without documentation. Runs in an empty folder.
# Usage: pack.sh CHECKOUT COMMIT DOORWARD DOORWARD-S3. It writes released.deb and released.rpm.
set -euo pipefail
export ARCH VERSION=v0.0.0-released BUILT=$PWD
ARCH=$(go env GOARCH)
git -C "$1" archive "$2" deploy | tar -x
cp "$3" doorward
cp "$4" doorward-s3
sed -i '\,dst: /usr/share/,{\,dst: /usr/share/doorward/,!d}' deploy/package/nfpm.yaml
echo 'deb: {compression: none}' >>deploy/package/nfpm.yaml
go build -C "$1/tools" -o "$PWD/nfpm" github.com/goreleaser/nfpm/v2/cmd/nfpm
for kind in deb rpm; do ./nfpm package --config deploy/package/nfpm.yaml --target released.$kind; done
