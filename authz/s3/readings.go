package s3

import (
	"net/netip"
	"strings"

	"golang.org/x/net/publicsuffix"
)

// minBucket is the length of the shortest bucket name that S3 ever allowed.
const minBucket = 3

// OtherReadings returns a Mapper for each virtual-hosted-style interpretation of a request that was mapped as path style.
// There is one for each suffix of Host that could be the S3 server's domain, with the part before it as the bucket.
func (r *Result) OtherReadings() (mappers []*Mapper) {
	if r.Style != PathStyle {
		return nil
	}
	host, _ := hostName(r.authority()) // Map has validated it
	if _, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		return nil
	}
	for at, c := range []byte(host) {
		if c == '.' && at >= minBucket && !isPublicSuffix(host[at+1:]) {
			mappers = append(mappers, &Mapper{endpoints: []string{strings.ToLower(host[at+1:])}})
		}
	}
	return mappers
}

// authority returns the Host that was used to map the request.
func (r *Result) authority() string {
	if r.has(fieldHost) {
		return r.value(fieldHost)
	}
	if target := r.request.Target; target != "" && target[0] != '/' {
		_, host, _ := originForm(target, r.request.Host) // Map has validated it
		return host
	}
	return r.request.Host
}

// isPublicSuffix reports whether name is a public suffix, such as org, which cannot be the domain of an S3 server.
func isPublicSuffix(name string) bool {
	suffix, managed := publicsuffix.PublicSuffix(strings.ToLower(name))
	return managed && len(suffix) == len(name)
}
