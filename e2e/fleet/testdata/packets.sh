# Runs in namespaces of its own, in an empty folder; $1 is the checkout. Each of three nodes has a
# network namespace on one bridge, and nftables drops some packets between them.
set -euo pipefail
export PATH=$1/bin:$PATH
trap '[ $? = 0 ] || tail -n 15 ./*.log status' EXIT
mount -t tmpfs tmpfs /run # for the names of the namespaces
ip link add switch type bridge
ip link set switch up
for i in 1 2 3; do
	ip netns add n$i
	ip link add port$i type veth peer name eth0 netns n$i
	ip link set port$i master switch up
	ip -n n$i address add 192.0.2.$i/24 dev eth0
	ip -n n$i link set eth0 up
	ip -n n$i link set lo up
done
at() { ip netns exec "n$1" doorward "${@:2}"; }
# eventually COMMAND... repeats a command until it succeeds, for at most two minutes.
eventually() { local end=$((SECONDS + 120)); until "$@" >last.log 2>&1; do [ $SECONDS -lt $end ]; sleep 0.2; done; }
start() { at "$1" server --data "n$1" --encryption-key-file key --listen 127.0.0.1:8470 --peer-listen "192.0.2.$1:8471" "${@:2}" >"n$1.log" 2>&1 & }
# drop NODE MATCH replaces the rule that drops packets at a node, in both directions.
drop() {
	ip netns exec "n$1" nft -f - <<END
flush ruleset
table ip test {
	chain in { type filter hook input priority 0; iifname eth0 ${2//PEER/saddr} drop; }
	chain out { type filter hook output priority 0; oifname eth0 ${2//PEER/daddr} drop; }
}
END
}
# reports NODE TEXT succeeds if the status at a node has a text, and no outage.
reports() { at "$1" status --output table >status && grep -q "$2" status; }
leader_at() { at "$1" cluster status --output table 2>/dev/null | sed -n 's/.* 192.0.2.\([123]\):8471 *leader .*/\1/p'; }
is_replaced() { local now; now=$(leader_at "$1") && [ "$now" ] && [ "$now" != "$2" ]; }

start 1 --init root.json
eventually at 1 status --ready
eval "$(doorward env root.json)"
export DOORWARD_ENDPOINT=http://127.0.0.1:8470
for i in 2 3; do
	DOORWARD_JOIN_TOKEN=$(at 1 cluster token create --kind node --output table 2>/dev/null) start $i --join 192.0.2.1:8471
	eventually at 1 cluster promote --force 192.0.2.$i:8471
done
for i in 1 2 3; do # a node that is cut off before it has confirmed any state authenticates no caller
	eventually reports $i '3 of 3 voting nodes are healthy'
done

echo "packets between the leader and one follower are dropped"
leader=$(leader_at 1)
cut=$((leader % 3 + 1)) third=$(((leader + 1) % 3 + 1))
drop "$leader" "ip PEER 192.0.2.$cut"
link="between 192.0.2.$cut:8471 and the leader at 192.0.2.$leader:8471"
eventually reports $third "$link"
grep '2 of 3 voting nodes are healthy' status
eventually reports $cut "$link"
at $third user create during-the-cut
ip netns exec "n$leader" nft flush ruleset
eventually reports $third '3 of 3 voting nodes are healthy'

echo "the leader's network drops large packets"
leader=$(leader_at 1)
other=$((leader % 3 + 1))
printf '{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::a/%s"}]}' "$(printf 'x%.0s' {1..1900})" >large.json
drop "$leader" 'meta length gt 1400'
began=$SECONDS
at "$leader" policy create lost --document large.json >lost.log 2>&1 &
eventually is_replaced $other "$leader"
echo "another node leads after $((SECONDS - began)) seconds"
eventually at $other policy create large --document large.json
eventually reports $other "^warning *node *192.0.2.$leader:8471"
