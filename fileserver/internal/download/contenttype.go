package download

import (
	"cmp"
	"path"
	"strings"
)

// FolderType is the content type of a folder object.
const FolderType = "application/x-directory"

// contentTypes has only types that a browser shows without running scripts, so HTML, XML and SVG are missing on purpose.
// The host's own table would add them.
var contentTypes = map[string]string{
	".aac":  "audio/aac",
	".avi":  "video/x-msvideo",
	".avif": "image/avif",
	".bmp":  "image/bmp",
	".flac": "audio/flac",
	".gif":  "image/gif",
	".heic": "image/heic",
	".ico":  "image/vnd.microsoft.icon",
	".jpeg": "image/jpeg",
	".jpg":  "image/jpeg",
	".log":  "text/plain; charset=utf-8",
	".m4a":  "audio/mp4",
	".md":   "text/plain; charset=utf-8",
	".mkv":  "video/x-matroska",
	".mov":  "video/quicktime",
	".mp3":  "audio/mpeg",
	".mp4":  "video/mp4",
	".mpeg": "video/mpeg",
	".mpg":  "video/mpeg",
	".ogg":  "audio/ogg",
	".opus": "audio/ogg",
	".pdf":  "application/pdf",
	".png":  "image/png",
	".tif":  "image/tiff",
	".tiff": "image/tiff",
	".txt":  "text/plain; charset=utf-8",
	".wav":  "audio/wav",
	".webm": "video/webm",
	".webp": "image/webp",
}

// ContentTypeOf returns the type of an object that has no stored one, such as a file from a shell.
func ContentTypeOf(key string) string {
	if strings.HasSuffix(key, "/") {
		return FolderType
	}
	return cmp.Or(contentTypes[strings.ToLower(path.Ext(key))], "application/octet-stream")
}
