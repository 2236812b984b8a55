mkdir local
echo file >local/name
rclone sync local "$REMOTE/changing"

rm local/name
mkdir local/name
echo inner >local/name/inner
rclone sync local "$REMOTE/changing"
rclone copy "$REMOTE/changing" copy
diff -r local copy
