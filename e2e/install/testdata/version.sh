# Usage: version.sh NUMBER DEB RPM EMPTY-DIRECTORY
set -euxo pipefail
number=$1
version=$(dpkg-deb -f "$2" Version)
test "${version%%\~*}" = "$number"
test "$(rpm -qp --nosignature --queryformat '%{VERSION}' "$3")" = "$version"

dpkg-deb -x "$2" "$4"
for program in doorward doorward-s3; do
	"$4/usr/bin/$program" --version | grep -Fw "v${version/\~/-}"
done

check_order() {
	dpkg --compare-versions "$1" lt "$2"
	test "$(rpm --eval "%{lua:print(rpm.vercmp('$1', '$2'))}")" = -1
}
check_order 0.0.0~20261230063711-c620e3315fea "$version"
check_order "$number~dev.20260101000000.gffffffffffff" "$version"
if ! git describe --tags --exact-match --match "v$number"; then
	check_order "$version" "$number"
fi
