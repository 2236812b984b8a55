# The hosts of production.sh. Each has its own systemd, files and address, and sees the current
# directory as /run/test. The script itself runs on a further host, lb, which has nginx, the S3
# server and the clients. $1 is an empty directory, and $2 an empty control group.
machines=$1 cgroup=$2
# A script can first set subnet to an IPv6 prefix, such as fd00::, and mask to '64 nodad'.
: "${subnet:=10.0.0.}" "${mask:=24}"
declare -A address=([store-1]=${subnet}11 [store-2]=${subnet}12 [store-3]=${subnet}13 [s3-1]=${subnet}21 [s3-2]=${subnet}22) init
office=${subnet}100 outside=${subnet}200

# eventually COMMAND... waits until a command succeeds.
eventually() {
	local - deadline=$((SECONDS + 120))
	set +x
	until "$@" >/dev/null 2>&1; do
		if ((SECONDS > deadline)); then "$@"; return; fi
		sleep 0.2
	done
}
fails() { if "$@"; then return 1; fi; }

# on HOST [SCRIPT] runs a script, or standard input, as root. Exported variables last, as in one shell.
on() {
	nsenter -t "${init[$1]}" -a env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root bash -euo pipefail -c \
		"cd; . ./shell; ${2:-$(cat)}"$'\n''export -p >shell.$$; cat functions >>shell.$$; mv shell.$$ shell' </dev/null
}

# deliver completes what scp has sent.
deliver() {
	for host in "${!init[@]}"; do
		if [ -d "mail/$host" ]; then on "$host" "cd /run/test/mail/$host; find . -type f -exec cp -p {} /{} ';'; cd"; fi
	done
	rm -rf mail
}

# block PAGE FIRST-LINE [N] prints the Nth code block of a page that begins with that line.
block() {
	awk -v first="$2" -v n="${3:-1}" 'BEGIN { RS = "```" } NR % 2 == 0 { sub(/^[a-z]*\n/, "") }
		NR % 2 == 0 && index($0, first) == 1 && !--n { printf "%s", $0; found = 1 } END { exit !found }' "$1"
}

# follow HOST PAGE FIRST-LINE [N] runs a code block on a host.
follow() {
	local script
	script=$(block "${@:2}")
	on "$1" "$script"
	deliver
}

# configure HOST FILE changes the settings that are on standard input, and keeps the others.
configure() {
	local settings
	settings=$(grep -v '^#')
	on "$1" "sed -i -E '/^($(cut -d: -f1 <<<"$settings" | paste -sd'|')):/d' /etc/doorward/$2; cat >>/etc/doorward/$2 <<'END'
$settings
END"
}

boot() {
	mkdir "$machines/$1" "$cgroup/$1"
	echo "touch up-$1; exec sleep infinity" >"idle-$1.sh"
	sh -c 'echo $$ >"$1/cgroup.procs" && exec unshare --mount --pid --fork --cgroup --uts --ipc --net --kill-child sh boot.sh "$2" "$PWD" "$3"' \
		sh "$cgroup/$1" "$machines/$1" "idle-$1.sh" &
	eventually test -e "up-$1"
	init[$1]=$(tr -d ' ' <"/proc/$!/task/$!/children")
	ip link add "$1" type veth peer name eth0 netns "${init[$1]}"
	ip link set "$1" master lan up
	nsenter -t "${init[$1]}" -a sh -c 'cp /run/test/functions /root; cp /run/test/functions /root/shell'
	on "$1" "echo $1 >/proc/sys/kernel/hostname; cp /run/test/hosts /etc/hosts
		ip link set lo up; ip address add dev eth0 ${address[$1]}/$mask; ip link set eth0 up"
}

cat >functions <<'END'
scp() { [ "$1" != -p ] || shift; local to=/run/test/mail/${*: -1}; mkdir -p "${to%:}/root"; cp -p "${@:1:$#-1}" "${to%:}/root"; }
END
{
	echo '127.0.0.1 localhost'
	echo "${subnet}10 lb s3.example.org s3.internal"
	for host in "${!address[@]}"; do echo "${address[$host]} $host"; done
} >hosts
ip link set lo up
ip link add lan type bridge
for own in ${subnet}10 $office $outside; do ip address add dev lan $own/$mask; done
ip link set lan up

# The package is decompressed once, instead of on each host.
dpkg-deb -R doorward.deb package
dpkg-deb -b -Znone package doorward.deb >/dev/null
installing=()
for host in "${!address[@]}"; do
	boot "$host"
	on "$host" 'if dpkg -s doorward >/dev/null 2>&1; then dpkg -P doorward; fi; dpkg -i /run/test/doorward.deb' >"dpkg-$host.log" 2>&1 &
	installing+=($!)
done
for job in "${installing[@]}"; do wait "$job" || { cat dpkg-*.log; exit 1; }; done
mount --bind hosts /etc/hosts
