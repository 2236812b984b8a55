# The chart of the previous release is upgraded, with each S3 server. Then two gateways in front of another S3 server restart, and lose no request.
mkdir released
git -c safe.directory="$checkout" -C "$checkout" archive "$release" deploy/helm | tar -x -C released
image=image.repository=registry.example.org/doorward,image.tag
install_and_upgrade() {
	kubectl create namespace $namespace
	helm install doorward released/deploy/helm/doorward --namespace $namespace --set $image=previous "$@" >/dev/null
	k rollout status statefulset/doorward-s3
	block install 2
	block install 3
	s3 s3 cp ca.crt s3://photos/a
	ready
	helm_upgrade=(helm upgrade doorward deploy/helm/doorward --namespace $namespace --set $image=test)
	if [ $namespace = rescue ]; then
		has 'set s3.server=versitygw' "${helm_upgrade[@]}" --reset-values
		has 'save the bucket policies' "${helm_upgrade[@]}" --reset-then-reuse-values --set s3.behindGateway=false
		"${helm_upgrade[@]}" --reset-then-reuse-values >/dev/null
	else
		"${helm_upgrade[@]}" --reset-values >/dev/null
	fi
	ready
	await eval 's3 s3 cp s3://photos/a - | cmp - ca.crt'
	await has 'cluster version 20' doorward cluster status
	doorward user show alice
}
namespace=rescue
install_and_upgrade --set s3.server=versitygw,s3.behindGateway=true
has versity/versitygw k get pod doorward-s3-0 -o yaml
stop_forwarding
helm uninstall doorward --namespace rescue
namespace=doorward
install_and_upgrade --set s3.server=builtin
has "set s3.replicas=1" upgrade --set s3.replicas=2

k create secret generic backend --from-literal=credentials=server:server-secret
k apply -f - <<'END'
apiVersion: v1
kind: Pod
metadata: {name: backend, labels: {app: backend}}
spec:
  securityContext: {runAsNonRoot: true, runAsUser: 65532, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: server
      image: versity/versitygw:v1.8.0
      args: [--access, server, --secret, server-secret, --port, ":7070", posix, /objects]
      securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: objects, mountPath: /objects}]
    - {name: client, image: "busybox:1.37", command: [sleep, 1d], securityContext: *restricted}
  volumes: [{name: objects, emptyDir: {}}]
  terminationGracePeriodSeconds: 1
END
k expose pod backend --port 7070
upgrade --set s3.enabled=false,gateway.enabled=true,gateway.backend=http://backend:7070,gateway.backendSecret=backend
ready
k port-forward service/doorward-gateway 8080:8080 >gateway.log &
await aws --endpoint-url http://localhost:8080 s3 mb s3://public
echo content | aws --endpoint-url http://localhost:8080 s3 cp - s3://public/a
aws --endpoint-url http://localhost:8080 s3api put-bucket-policy --bucket public \
	--policy '{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::public/*"}}'
url=http://doorward-gateway:8080/public/a
await k exec backend -c client -- wget -qO- $url
before=$(k get pods --selector app=doorward-gateway -o 'jsonpath={.items[*].metadata.uid}')
k exec backend -c client -- sh -c 'while :; do wget -qO- "$0" 2>&1 || echo failed; sleep 0.05; done' "$url" >reads &
await grep -q content reads
upgrade --set gateway.settings.log_level=debug,store.settings.log_level=debug
ready
for uid in $before; do fails has "$uid" k get pods -o yaml; done
[ "$(sort -u reads)" = content ]
count=$(wc -l <reads)
await eval '(($(wc -l <reads) > count))' # the client has not hung
