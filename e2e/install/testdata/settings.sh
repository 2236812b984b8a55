# dpkg and rpm upgrade a host with edited settings, with their default options and without a terminal.
set -eux -o pipefail
if dpkg -s doorward >/dev/null 2>&1; then dpkg -P doorward; fi
rm -f /etc/dpkg/dpkg.cfg /etc/dpkg/dpkg.cfg.d/*
edit() {
	echo 'access_log.keep_days: 400' >>/etc/doorward/gateway.yaml
	echo 'audit.keep_days: 400' >>/etc/doorward/server.yaml
	chmod 640 /etc/doorward/gateway.yaml
	sha256sum /etc/doorward/{gateway,server}.yaml >edited
}
check_settings() {
	sha256sum --check edited
	test "$(stat -c %a /etc/doorward/gateway.yaml)" = 640
	test -s /etc/doorward/sidecar.yaml
}

# A later release has other samples. No service runs, so it needs no programs.
dpkg-deb -R doorward.deb next
rm -r next/usr/bin next/usr/share/{doc,man} next/DEBIAN/md5sums
find next -name '*.yaml' -exec sed -i '1i # A new comment.' {} +
sed -i 's/^Version: /&9:/' next/DEBIAN/control
dpkg-deb -b -Znone next next.deb

# From the release, back to it, and to the later one.
dpkg -i released.deb
edit
for package in doorward released next; do
	dpkg -i $package.deb
	check_settings
done
dpkg -P doorward
test ! -e /etc/doorward

# From a new installation. Only a purge deletes the settings.
dpkg -i doorward.deb
diff -r /usr/share/doorward /etc/doorward
edit
dpkg -i next.deb
check_settings
dpkg -r doorward
check_settings
dpkg -P doorward
test ! -e /etc/doorward

install_rpm() { rpm --dbpath /run/rpm --nodeps --nosignature -U "$@"; }
install_rpm released.rpm
edit
install_rpm doorward-*.rpm
check_settings
install_rpm --oldpackage released.rpm
check_settings
exit 0
