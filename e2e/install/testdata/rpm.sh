# Compares packages of one version: $1 is the .deb, $2 the .rpm. $3 is the checkout. Runs in an empty folder.
set -euo pipefail
mkdir deb rpm
dpkg-deb -x "$1" deb
rpm --root "$PWD/rpm" --dbpath /db --nodeps --noscripts --ignorearch --nosignature -i "$2"
rm -r rpm/db
# The one file that the two kinds of system keep in different places.
mkdir -p deb/usr/share/zsh/site-functions
mv deb/usr/share/zsh/vendor-completions/_doorward deb/usr/share/zsh/site-functions/
rmdir deb/usr/share/zsh/vendor-completions
# The .deb's script copies the settings.
cp -p deb/usr/share/doorward/*.yaml deb/etc/doorward
list() { (cd "$1" && find . -type f -printf '%m %p ' -exec sh -c 'sha256sum <"$1"' sh {} \; | sort -k2); }
[ "$(list deb | wc -l)" -gt 30 ]
diff <(list deb) <(list rpm)
dpkg-deb -e "$1" control
rpm -qp --nosignature --scripts "$2" >scripts
for script in postinst:installed prerm:removing postrm:removed; do
	own=$3/deploy/package/${script#*:}.sh
	cmp "$own" "control/${script%:*}"
	while read -r line; do grep -qF -- "$line" scripts || { echo "the .rpm lacks: $line"; exit 1; }; done <"$own"
done
