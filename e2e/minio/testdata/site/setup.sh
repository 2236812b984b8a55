# A site's script for MinIO, which can run again. The alias of the server is site.
for file in policies/*.json; do
	mc admin policy create site "$(basename "$file" .json)" "$file"
done
for user in ann bob carl dora erin; do
	mc admin user add site $user Invented-Secret-1
done
mc admin group add site editors dora

attach() { mc admin policy attach site "$@" 2>error || grep already error; }
attach append-only --user ann
attach readwrite --user bob
attach audit --user carl
attach photos --group editors
attach readonly --user erin

for key in nightly cleanup; do
	mc admin accesskey rm site $key 2>error || grep 'not found' error
	mc admin accesskey create site bob --access-key $key --secret-key Invented-Secret-1 --policy key-policies/$key.json
done
