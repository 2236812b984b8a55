rclone sync tree "$REMOTE/trip/a" --s3-upload-cutoff 8M
rclone check tree "$REMOTE/trip/a"
rclone move "$REMOTE/trip/a" "$REMOTE/trip/b"
rclone touch "$REMOTE/trip/b/large"
rclone copy "$REMOTE/trip/b" copy
diff -r tree copy

link=$(rclone link "$REMOTE/trip/b/large")
curl -fsS "$link" | cmp - tree/large

rclone delete "$REMOTE/trip"
rclone lsf --recursive "$REMOTE/trip" >remaining
diff /dev/null remaining
