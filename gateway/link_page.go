package gateway

import (
	"bufio"
	"fmt"
	"html"
	"net/http"
	"strings"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/s3list"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/printable"
)

// folderPage is the page of a folder: a table without scripts, which programs such as wget and rclone read too.
type folderPage struct {
	out            http.ResponseWriter
	bucket, prefix string
	begun, empty   bool
}

// pageStyle has the colors of the console.
const pageStyle = `
:root{color-scheme:light dark;--page:#f6f7f9;--card:#fff;--ink:#18212c;--soft:#586473;--line:#e3e7ec;--main:#1f5fa6}
@media(prefers-color-scheme:dark){:root{--page:#0f1419;--card:#171d25;--ink:#e6ebf1;--soft:#9dabba;--line:#28313d;--main:#85b9f4}}
body{margin:0;padding:16px;background:var(--page);color:var(--ink);font:15px/1.5 system-ui,sans-serif;overflow-wrap:anywhere}
main{max-width:52rem;margin:6vh auto;padding:20px 24px;border:1px solid var(--line);border-radius:10px;background:var(--card)}
h1{margin:0;font-size:22px}p{margin:4px 0 0;color:var(--soft)}a{color:var(--main)}
table{width:100%;margin-top:16px;border-collapse:collapse}
th{color:var(--soft);font-size:13px;font-weight:500;text-align:left}
th,td{padding:8px 0}td{border-top:1px solid var(--line)}td:first-child{width:100%}
th+th,td+td{padding-left:20px;color:var(--soft);text-align:right;white-space:nowrap}
@media(max-width:30rem){main{margin:0;padding:16px}tr>:nth-child(3){display:none}}
`

// beginPage sends the status and a page up to its heading. The content security policy allows no images,
// so browsers do not request /favicon.ico.
func beginPage(w http.ResponseWriter, status int, title string) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
	w.WriteHeader(status)
	fmt.Fprintf(w, "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><meta name=\"viewport\" content=\"width=device-width\">"+
		"<title>%s</title><style>%s</style></head>\n<body><main><h1><bdi>%[1]s</bdi></h1>\n", escapeName(title), pageStyle)
}

const pageEnd = "</main></body></html>\n"

// escapeName returns a name as HTML, with visible escapes for characters that would reorder or hide text.
func escapeName(name string) string { return html.EscapeString(printable.Line(name)) }

// writeErrorPage explains to a user without an account why a link does not open.
func writeErrorPage(w http.ResponseWriter, status int, message string) {
	title := "The link cannot be opened"
	switch status {
	case http.StatusForbidden:
		title = "This link is no longer available"
	case http.StatusNotFound:
		title = "File not found"
	}
	beginPage(w, status, title)
	fmt.Fprintf(w, "<p>%s</p>\n%s", html.EscapeString(message), pageEnd)
}

func (p *folderPage) begin(expires iam.Time) {
	p.begun, p.empty = true, true
	above := strings.TrimSuffix(p.bucket+"/"+p.prefix, "/")
	beginPage(p.out, http.StatusOK, above[strings.LastIndexByte(above, '/')+1:])
	fmt.Fprint(p.out, "<p>Shared folder.")
	if expires != 0 {
		fmt.Fprintf(p.out, ` This link expires on <time datetime="%s">%s</time>.`, expires.ISO(), expires.Go().UTC().Format("2 January 2006 at 15:04 UTC"))
	}
	fmt.Fprint(p.out, "</p>\n<table>\n<tr><th>Name</th><th>Size</th><th>Modified (UTC)</th></tr>\n")
}

// add writes a row for each folder and object. An error means that the client has disconnected.
func (p *folderPage) add(list *s3list.Page) error {
	out := bufio.NewWriter(p.out)
	for _, folder := range list.Folders {
		p.row(out, folder, "", "")
	}
	for _, object := range list.Contents {
		modified := ""
		if at, err := object.Modified(); err == nil {
			modified = at.UTC().Format("2006-01-02 15:04")
		}
		if object.Key != p.prefix { // skip the folder object itself
			p.row(out, object.Key, printable.Size(object.Size), modified)
		}
	}
	return out.Flush()
}

func (p *folderPage) row(out *bufio.Writer, key, size, modified string) {
	p.empty = false
	name := strings.TrimPrefix(key, p.prefix)
	shown := "<bdi>" + escapeName(name) + "</bdi>"
	if segment := strings.TrimSuffix(name, "/"); segment != "." && segment != ".." { // browsers would resolve these to another folder
		shown = `<a href="./` + string(sigv4.AppendEscaped(nil, name, true)) + `">` + shown + "</a>"
	}
	fmt.Fprintf(out, "<tr><td>%s</td><td>%s</td><td>%s</td></tr>\n", shown, size, modified)
}

func (p *folderPage) end() {
	if p.empty {
		fmt.Fprint(p.out, "<tr><td>This folder is empty.</td></tr>\n")
	}
	fmt.Fprint(p.out, "</table>"+pageEnd)
}
