package stage

import "net/http"

// AwkwardKeys returns keys that a proxy could change: with each ASCII punctuation character, and with the syntax of each proxy.
func AwkwardKeys() []string {
	keys := []string{
		"a b", "ü/日本", "a//b", "a?acl", "a%2Fb", "a%252Fb", "%2E%2E/other/secret",
		"{env.HOME}", "{uri}", "{http.request.host}", "scans/{3F2504E0}.pdf", ".{x}./other/secret", `a\{b\}`, // Caddy
		"$uri", "${uri}", "$1", "@allowed", // nginx
		"%[src]", "%ci", `a\1`, // HAProxy
		`{{env "HOME"}}`, // Traefik
		"%REQ(:path)%",   // Envoy
	}
	for _, c := range "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~" {
		keys = append(keys, string(c)+"a", "a"+string(c)+"b", "a"+string(c))
	}
	return keys
}

// ForgeIdentity sets the headers that identify the caller to value, in each spelling that CGI, WSGI or PHP reads as that header.
func ForgeIdentity(header http.Header, value string) {
	separators := []string{"-", "_", "."}
	for _, first := range separators {
		for _, second := range separators {
			for _, name := range []string{"Principal", "User", "Account"} {
				header["X"+first+"Auth"+second+name] = []string{value}
				header["x"+first+"auth"+second+name] = []string{value}
			}
		}
	}
}
