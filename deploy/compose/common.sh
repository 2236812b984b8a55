# Sourced by the tests in this folder, which define clean_up and list_containers.
set -Eeuo pipefail
work=$(mktemp -d)
unset "${!AWS_@}"
export no_proxy='*' NO_PROXY='*' COMPOSE_HTTP_TIMEOUT=300

fail() {
	echo "$0: $*" >&2
	exit 1
}

finish() {
	local status=$? container
	set +e
	trap - ERR
	if [ $status != 0 ]; then
		for container in $(list_containers); do docker logs --tail 15 "$container" 2>&1 | sed "s/^/$container: /"; done
	fi
	clean_up >/dev/null 2>&1
	rm -rf "$work"
	exit $status
}
trap finish EXIT
trap 'fail timeout' TERM
trap 'echo "$0: line $LINENO has failed" >&2' ERR

# await COMMAND... waits until a command succeeds, and prints its output.
await() {
	local deadline=$((SECONDS + 180))
	until "$@" >"$work/output" 2>"$work/error"; do
		((SECONDS < deadline)) || fail "timeout: $*: $(cat "$work/error")"
		sleep 0.2
	done
	cat "$work/output"
}

# expect TEXT COMMAND... fails unless the command prints the text, whatever its exit code is.
expect() {
	local output
	output=$("${@:2}" 2>&1 || true)
	[[ $output == *"$1"* ]] || fail "${*:2}: want $1, got: $output"
}

# s3 METHOD PATH [OPTION...] sends a request to $s3_url, signed with $key, and prints the response and its status.
s3() {
	curl -sS -m 120 -w ' status %{http_code}' --aws-sigv4 aws:amz:us-east-1:s3 --user "$key" \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -X "$1" "$s3_url$2" "${@:3}"
}

# block PAGE TEXT prints the commands of a guide that begin with a text.
block() { awk -v text="$2" 'BEGIN { RS = "```" } sub(/^sh\n/, "") && index($0, text) == 1' "$(dirname "$0")/../../docs/$1"; }
