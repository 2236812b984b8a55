# deploy/kubernetes/README.md, with the images of the test.
cd deploy/kubernetes
sed -i 's/newTag: latest/newTag: test/' ./*/kustomization.yaml
sed -i 's/image: uploader /image: uploader:test /' application/application.yaml
for name in doorward s3; do kubectl create namespace $name; done
block manifests 1
block manifests 2
block manifests 3
block manifests 4
block manifests 5
block manifests 6
kubectl -n s3 port-forward service/s3 7070:7070 >s3.log &
await has 'a photo' s3 s3 cp s3://photos/first.jpg -

block manifests 7
doorward user create later
cd ../..
block backups 2
block backups 4
block backups 5
block backups 6
cd deploy/kubernetes
has 'cannot be found' doorward user show later

# A new setting restarts the nodes, and the restored store stays.
echo 'log_level: debug' >>store/server.yaml
kubectl apply -k store
ready
has 'cannot be found' doorward user show later
await has 'a photo' s3 s3 cp s3://photos/first.jpg -
kubectl delete clusterrolebinding issuer-discovery
