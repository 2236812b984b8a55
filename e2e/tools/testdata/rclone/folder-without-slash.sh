# rclone first sends HEAD, because the name could be that of a file.
rclone copy tree/empty "$REMOTE"
rclone lsf "$REMOTE" | grep -x empty
