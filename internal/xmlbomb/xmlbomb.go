// Package xmlbomb tests that the memory for an XML body follows its size. Only tests import it.
package xmlbomb

import (
	"runtime"
	"strings"
	"testing"
)

// Requests has the root element of each operation with an XML body, by its request line.
var Requests = map[string]string{
	"PUT /other": "CreateBucketConfiguration", "POST /bucket?delete": "Delete", "POST /bucket/k?uploadId=3f2b1c9e-8a47-4d6b-9c15-7e0a5d2f4b68": "CompleteMultipartUpload",
	"PUT /bucket?acl": "AccessControlPolicy", "PUT /bucket/k?acl": "AccessControlPolicy", "PUT /bucket?tagging": "Tagging", "PUT /bucket/k?tagging": "Tagging",
	"PUT /bucket?cors": "CORSConfiguration", "PUT /bucket?lifecycle": "LifecycleConfiguration", "PUT /bucket?versioning": "VersioningConfiguration",
	"PUT /bucket?object-lock": "ObjectLockConfiguration", "PUT /bucket/k?retention": "Retention", "PUT /bucket/k?legal-hold": "LegalHold",
	"PUT /bucket?ownershipControls": "OwnershipControls", "PUT /bucket?publicAccessBlock": "PublicAccessBlockConfiguration",
	"PUT /bucket?logging": "BucketLoggingStatus", "PUT /bucket?replication": "ReplicationConfiguration", "PUT /bucket?notification": "NotificationConfiguration",
	"PUT /bucket?inventory&id=a": "InventoryConfiguration", "PUT /bucket?analytics&id=a": "AnalyticsConfiguration", "PUT /bucket?metrics&id=a": "MetricsConfiguration",
	"PUT /bucket?encryption": "ServerSideEncryptionConfiguration", "PUT /bucket?website": "WebsiteConfiguration",
	"POST /bucket/k?restore": "RestoreRequest", "POST /bucket/k?select&select-type=2": "SelectObjectContentRequest",
}

// Check has send deliver hostile documents to each operation, and caps the memory that the process allocates meanwhile. So the
// test must run alone in its process.
func Check(t *testing.T, size int, send func(method, target, document string)) {
	limit := uint64(16*size + 1<<20)
	for line, root := range Requests {
		method, target, _ := strings.Cut(line, " ")
		for _, bomb := range [][3]string{{"", "<Part/><a/>", ""}, {"<Part>", "<a/>", "</Part>"}, {"", "<a>", ""}, {"<a", ` b=""`, "/>"}} {
			document := "<" + root + "><Checksum/>" + bomb[0] + strings.Repeat(bomb[1], size/len(bomb[1])) + bomb[2] + "</" + root + ">"
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			send(method, target, document)
			runtime.ReadMemStats(&after)
			if allocated := after.TotalAlloc - before.TotalAlloc; allocated > limit {
				t.Errorf("%s with %d bytes of %q allocates %d KiB", line, size, bomb[1], allocated>>10)
			}
		}
	}
}
