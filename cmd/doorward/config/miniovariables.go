package config

import (
	"regexp"
	"slices"
	"strings"
)

// minioEquivalents has what replaces each variable of MinIO's container.
var minioEquivalents = map[string]string{
	"MINIO_ROOT_USER":             "set DOORWARD_ADMIN_USER",
	"MINIO_ACCESS_KEY":            "set DOORWARD_ADMIN_USER",
	"MINIO_ROOT_PASSWORD":         "set DOORWARD_ADMIN_SECRET",
	"MINIO_SECRET_KEY":            "set DOORWARD_ADMIN_SECRET",
	"MINIO_ROOT_PASSWORD_FILE":    "set DOORWARD_ADMIN_SECRET_FILE",
	"MINIO_DEFAULT_BUCKETS":       "set DOORWARD_BUCKETS",
	"MINIO_DOMAIN":                "set DOORWARD_DOMAIN",
	"MINIO_SERVER_URL":            "set DOORWARD_S3_URL",
	"MINIO_BROWSER_REDIRECT_URL":  "set DOORWARD_CONSOLE_URL",
	"MINIO_API_CORS_ALLOW_ORIGIN": "add a CORS rule to each bucket",
	"MINIO_REGION":                "clients can use any region",
	"MINIO_REGION_NAME":           "clients can use any region",
	"MINIO_SITE_REGION":           "clients can use any region",
}

// serviceLink matches the variables that Kubernetes sets for a service named minio.
var serviceLink = regexp.MustCompile(`^MINIO_(\w+_)?(PORT(_\d+_\w+)?|SERVICE_\w+)$`)

// DescribeMinIOVariables returns a line for each variable of MinIO that is set, without its value.
func DescribeMinIOVariables(environ []string) (lines []string) {
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		if !strings.HasPrefix(name, "MINIO_") || value == "" || serviceLink.MatchString(name) {
			continue
		}
		equivalent, found := minioEquivalents[name]
		if !found {
			equivalent = "Doorward has no equivalent"
		}
		lines = append(lines, name+" is ignored: "+equivalent)
	}
	slices.Sort(lines)
	return lines
}
