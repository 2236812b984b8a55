package compat

import (
	"regexp"
	"strings"
)

const amazonRegion = `[a-z]+(?:-[a-z]+)+-\d+`

// amazonEndpoint matches whole host names, because Amazon's domains also have the load balancers and instances of its customers.
var amazonEndpoint = regexp.MustCompile(`^(?:` + strings.Join([]string{
	`s3(?:-external-1)?`,
	`s3(?:-fips)?(?:\.dualstack)?\.` + amazonRegion,
	`s3-` + amazonRegion,
	`(?:[a-z]+\.)?vpce-[a-z0-9-]+\.s3(?:-fips)?\.` + amazonRegion + `\.vpce`,
}, "|") + `)\.(amazonaws\.(?:com|com\.cn|eu))$`)

// AmazonDomain returns the domain of the AWS partition if a host is an endpoint of Amazon S3, and otherwise "".
func AmazonDomain(host string) string {
	if match := amazonEndpoint.FindStringSubmatch(strings.ToLower(host)); match != nil {
		return match[1]
	}
	return ""
}
