rclone copy tree/empty "$REMOTE/purged"
rclone purge "$REMOTE/purged"
rclone lsf "$REMOTE/purged" >remaining
diff /dev/null remaining
