# The guides of the Helm chart, and the second day.
kubectl create namespace doorward
sed -i 's/ --set s3.server=builtin//' install-1 # the default
block install 1
[ "$(k get pvc --selector doorward.io/s3-server=builtin -o name)" = persistentvolumeclaim/objects-doorward-s3-0 ]
block install 2
block install 3
s3 s3 cp ca.crt s3://photos/2026/a
is_intact() { s3 s3 cp s3://photos/2026/a - | cmp - ca.crt && doorward user show alice >/dev/null; }
doorward bucket create made --s3-url http://localhost:7070

# An upload ID cannot name another bucket, and a legal hold outlasts the loss of all pods.
fails s3 s3api abort-multipart-upload --bucket made --key any --upload-id ../../../../photos
s3 s3api create-bucket --bucket locked --object-lock-enabled-for-bucket
version=$(s3 s3api put-object --bucket locked --key held --body ca.crt --object-lock-legal-hold-status ON --query VersionId --output text)
k delete pods --all
ready
await is_intact
has AccessDenied s3 s3api delete-object --bucket locked --key held --version-id "$version"

# A restarted pod is one gateway, although its address is new.
k delete pod doorward-s3-0
ready
await is_intact
await is_quiet host_disconnected

# Each custom resource.
block access 1
block access 2
block access 3
kubectl -n photos apply -f - <<'END'
{apiVersion: v1, kind: List, items: [
  {apiVersion: doorward.io/v1alpha1, kind: Policy, metadata: {name: read}, spec: {document: {Version: "2012-10-17", Statement: [{Effect: Allow, Action: "s3:GetObject", Resource: "*"}]}}},
  {apiVersion: doorward.io/v1alpha1, kind: Group, metadata: {name: readers}, spec: {policies: [read]}},
  {apiVersion: doorward.io/v1alpha1, kind: User, metadata: {name: ann}, spec: {groups: [readers]}},
  {apiVersion: doorward.io/v1alpha1, kind: Role, metadata: {name: job}, spec: {policies: [read], trustPolicy: {Version: "2012-10-17",
    Statement: [{Effect: Allow, Action: "sts:AssumeRole", Principal: {AWS: "arn:aws:iam::000000000000:root"}}]}}},
  {apiVersion: doorward.io/v1alpha1, kind: AccessKey, metadata: {name: ann}, spec: {user: ann}}]}
END
kubectl -n photos wait --for=condition=Ready policies.doorward.io,groups.doorward.io,users.doorward.io,roles.doorward.io,accesskeys.doorward.io --all --timeout=3m
for secret in app ann; do
	kubectl -n photos get secret $secret -o 'go-template={{range $k, $v := .data}}export {{$k}}={{$v | base64decode}}{{"\n"}}{{end}}' >$secret.env
	(. ./$secret.env && s3 s3 cp s3://photos/2026/a - | cmp - ca.crt && fails s3 s3 cp ca.crt s3://made/a)
done

# Helm waits for the controller, and fails for a rejected resource.
mkdir -p team/templates
echo '{apiVersion: v2, name: team, version: 1.0.0}' >team/Chart.yaml
echo '{apiVersion: doorward.io/v1alpha1, kind: User, metadata: {name: bob}, spec: {policies: [ {{ .Values.policy }} ]}}' >team/templates/bob.yaml
install_team() { helm upgrade --install team ./team --namespace photos --wait --set "policy=$1" --timeout "$2"; }
has 'not ready' install_team missing 10s
install_team read 3m
doorward user show bob
has 'not ready' install_team missing 10s
helm uninstall team --namespace photos

kubectl -n photos delete accesskeys.doorward.io ann
(. ./ann.env && await has 403 s3 s3api head-object --bucket photos --key 2026/a)
kubectl -n photos delete accesskeys.doorward.io,roles.doorward.io,users.doorward.io,groups.doorward.io,policies.doorward.io --all --timeout=3m

# Each volume of the store is lost in turn.
block backups 8
for n in 1 0; do
	k delete pvc data-doorward-$n --wait=false
	k delete pod doorward-$n
	ready
done
await is_quiet address_reused
await is_intact

# A restore from three backups, whose names and modification times mislead. The job of a running node changes nothing.
back_up() {
	k create job --from=cronjob/doorward-backup "$1"
	k wait --for=condition=complete "job/$1" --timeout=5m
}
doorward user create leaver
block backups 1
back_up a-second
doorward user delete leaver
back_up b-third
block backups 2
block backups 3
[ "$(ls backups/*.age | wc -l)" = 3 ]
touch backups/first-backup-*
doorward user create later
for job in restore set-aside-1; do
	k create job --from=cronjob/doorward-$job $job
	k wait --for=condition=failed job/$job --timeout=3m
done
doorward user show later
block backups 4
block backups 5
has former- k logs job/set-aside-2
block backups 6
is_restored() { await has 'cannot be found' doorward user show later && await has 'cannot be found' doorward user show leaver; }
is_restored
await is_intact
upgrade --set store.settings.log_level=debug
ready
is_restored

# A restore from the claim of the backups. It forgets two volumes, which is reported, and the remaining jobs repair it.
doorward user create later
run_jobs() {
	k scale statefulset/doorward --replicas=0
	k wait --for=delete pod --selector app=doorward --timeout=5m
	for job; do
		k delete job "$job"
		k create job --from="cronjob/doorward-$job" "$job"
		k wait --for=condition=complete "job/$job" --timeout=5m
	done
	k scale statefulset/doorward --replicas=3
}
run_jobs restore
for n in 1 2; do await has 'another store has replaced' k exec doorward-$n -- /doorward status --ready; done
is_restored
run_jobs set-aside-1 set-aside-2
ready
is_restored
await is_intact

# Uninstalling keeps every claim. Another fsGroup makes the kubelet open all files to the group.
claims=$(k get pvc -o name)
helm uninstall doorward --namespace doorward --cascade foreground --wait
[ "$(k get pvc -o name)" = "$claims" ]
helm install doorward deploy/helm/doorward --namespace doorward --set image.repository=registry.example.org/doorward,image.tag=test \
	--set backup.enabled=true,podSecurityContext.fsGroup=2000 >/dev/null
ready
await is_intact

# The cluster is lost. The objects have no snapshot here, so the status reports them.
stop_forwarding
helm uninstall doorward --namespace doorward
kubectl delete namespace doorward
namespace=rescue
block backups 7
block backups 4
block backups 5
k port-forward service/doorward 8470:8470 >api.log &
k port-forward service/doorward-s3 7070:7070 >s3.log &
block backups 6
doorward user show alice
is_restored
upgrade --set s3.enabled=true
ready
await has buckets_missing doorward status --output json
await s3 s3 mb s3://new
back_up again
