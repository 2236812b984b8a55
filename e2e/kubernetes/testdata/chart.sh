# After the commands of docs/kubernetes.md: three nodes vote, and the sidecar has the user that was made.
doorward cluster wait --voters 3
doorward sidecars | grep doorward-s3-0
[ "$(aws --endpoint-url http://localhost:7070 s3 ls | grep -c photos)" = 1 ]
# An upload ID cannot name another bucket.
aws --endpoint-url http://localhost:7070 s3 mb s3://other
if aws --endpoint-url http://localhost:7070 s3api abort-multipart-upload --bucket other --key any --upload-id ../../../../photos; then exit 1; fi
aws --endpoint-url http://localhost:7070 s3api head-bucket --bucket photos
