# After the commands of docs/kubernetes.md: three nodes vote, and the sidecar has the user that was made.
doorward cluster wait --voters 3
doorward sidecars | grep doorward-s3-0
[ "$(aws --endpoint-url http://localhost:7070 s3 ls | grep -c photos)" = 1 ]
# An upload ID cannot name another bucket.
aws --endpoint-url http://localhost:7070 s3 mb s3://other
if aws --endpoint-url http://localhost:7070 s3api abort-multipart-upload --bucket other --key any --upload-id ../../../../photos; then exit 1; fi
aws --endpoint-url http://localhost:7070 s3api head-bucket --bucket photos
# The server has versioning and Object Lock, and retains both over a restart.
s3api() { aws --endpoint-url http://localhost:7070 s3api "$@" --bucket locked; }
s3api create-bucket --object-lock-enabled-for-bucket
version=$(s3api put-object --key held --body ca.crt --object-lock-legal-hold-status ON --query VersionId --output text)
kubectl -n doorward rollout restart statefulset/doorward-s3
if s3api delete-object --key held --version-id "$version"; then exit 1; fi
s3api head-object --key held --version-id "$version"
