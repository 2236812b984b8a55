# What the scripts share. They start in a folder with a copy of deploy, and with a file for each block of the guides.
set -euo pipefail
work=$PWD namespace=doorward
PS4='+ $SECONDS s: '

# block PAGE N runs a block of a guide, in $namespace.
block() { eval "$(sed -E "s/(-n|--namespace|create namespace) doorward /\1 $namespace /g; s/(create namespace) doorward$/\1 $namespace/" "$work/$1-$2")"; }
k() { kubectl -n "$namespace" "$@"; }
fails() { if "$@"; then return 1; fi; }
has() { [[ $("${@:2}" 2>&1 || true) == *"$1"* ]]; }
await() {
	local end=$((SECONDS + 180))
	until "$@"; do
		((SECONDS < end))
		sleep 2
	done
}

# As the guides' reader does, this restarts a port forwarding after its pod has been replaced. Namespaces are restricted.
kubectl() {
	case $* in
	*port-forward*) (
		set +x
		while :; do command kubectl "$@" 2>&1 || sleep 0.3; done
	) ;;
	"create namespace "*) command kubectl "$@" && restrict "$3" ;;
	*"rollout status"*) command kubectl "$@" --timeout=5m ;;
	*) command kubectl "$@" ;;
	esac
}
restrict() { kubectl label namespace "$1" pod-security.kubernetes.io/enforce=restricted; }
kill_tree() {
	local child children
	children=$(pgrep -P "$1" || true)
	kill "$1" 2>/dev/null || true
	for child in $children; do kill_tree "$child"; done
}
stop_forwarding() { for job in $(jobs -p); do kill_tree "$job"; done; }

finish() {
	local status=$?
	set +ex
	if ((status)); then
		k get pods,pvc,jobs
		k get events | tail -20
		for pod in $(k get pods -o name); do k logs --all-containers --prefix --tail=15 "$pod"; done
	fi
	stop_forwarding
	for name in doorward rescue; do helm uninstall doorward --namespace $name --ignore-not-found --no-hooks; done
	kubectl get crd -o name | grep doorward.io | while read -r crd; do
		kubectl get "${crd#*/}" -n photos -o name | xargs -r kubectl -n photos patch --type=merge -p '{"metadata":{"finalizers":null}}'
		kubectl delete "$crd"
	done
	kubectl delete namespace doorward rescue photos videos s3 --ignore-not-found --timeout=3m
	exit $status
}
trap finish EXIT

s3() { aws --endpoint-url http://localhost:7070 "$@"; }
upgrade() { helm upgrade doorward deploy/helm/doorward --namespace "$namespace" --reset-then-reuse-values "$@" >/dev/null; }
ready() {
	for set in $(k get statefulsets -o name); do k rollout status "$set"; done
	await doorward cluster wait --voters 3
}
is_quiet() { fails has "$1" doorward status --output json && doorward user list >/dev/null; }
set -x
