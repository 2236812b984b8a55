# The steps that firstyear.sh and builtinyear.sh share.
set -Eeu -o pipefail
. ./hosts.sh
show_logs() {
	for host in "${!init[@]}"; do
		echo "== $host"
		on "$host" "journalctl --no-pager -o cat -u 'doorward*' | grep -v level=INFO | tail -n 15" || true
	done
	admin status || true
}
trap 'failed="$BASH_COMMAND (line $LINENO, called from ${BASH_LINENO[*]})"' ERR
trap 'status=$?; [ $status = 0 ] || { show_logs; echo "failed: ${failed:-}"; }; exit $status' EXIT
unset "${!DOORWARD_@}" "${!XDG_@}" "${!AWS_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export PATH=$PWD/package/usr/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=$PWD AWS_CA_BUNDLE=$PWD/ca/ca.crt AWS_EC2_METADATA_DISABLED=true

node=store-1 gateways=(store-1) step=0
admin() { doorward --endpoint "https://$node:8470" "$@"; }
tls_flags() { echo "--host $1 --tls-certificate /run/test/$1.crt --tls-key /run/test/$1.key --ca-bundle /run/test/ca/ca.crt"; }
begin() { echo "=== step $((++step)), after $SECONDS seconds: $1"; }

# reports CODE[:HOST]... succeeds if the status has exactly these warnings and outages, and lists each running gateway.
reports() {
	admin status --output json >status.json || true
	python3 - "${gateways[*]}" "$@" <<'END'
import json, sys
checks = json.load(open("status.json"))["checks"]
problems = {c["code"] + (":" + c["name"] if c["component"] in ("node", "sidecar") else "")
            for c in checks if c["state"] in ("warning", "outage")}
gateways = {c["name"].split()[0] for c in checks if c["component"] == "gateway"}
assert problems == set(sys.argv[2:]), problems
assert gateways == set(sys.argv[1].split()), gateways
END
}

lose() {
	ip link delete "$1"
	kill -9 "${init[$1]}"
	unset "init[$1]"
}

install_release() {
	on store-1 "rm -f /etc/dpkg/dpkg.cfg /etc/dpkg/dpkg.cfg.d/*
		dpkg -P doorward
		dpkg -i /run/test/released.deb"
}

# rename_to_first HOST gives a host the name, the address and the kept files of store-1.
rename_to_first() {
	on "$1" "echo store-1 >/proc/sys/kernel/hostname
		ip address flush dev eth0
		ip address add ${address[store-1]}/24 dev eth0
		tar -C / -xf /run/test/kept.tar"
	ip neighbor flush all
}
