package clients_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/internal/tier"
)

// samtools searches responses for S3's spelling of ETag. Without it, it stores nothing and can still exit with 0.
func TestSamtoolsSortsIntoABucketThroughTheGateway(t *testing.T) {
	tier.Long(t, tier.Clients)
	requireProgram(t, "/usr/bin/samtools")
	site, root := startDevGateway(t)
	d := deploy(t, site, root, "reads")
	must(t, clients.Doorward(t.Context(), site, root, "user", "grant", "reads", "--bucket", "reads", "--access", "read,write,delete"))
	awaitAccess(t, d, step{method: "DELETE", target: "/reads/probe"})
	writeFile(t, filepath.Join(d.Dir, "in.sam"), []byte("@SQ\tSN:c\tLN:99\nsecond\t0\tc\t9\t9\t1M\t*\t0\t0\tA\t*\nfirst\t0\tc\t1\t9\t1M\t*\t0\t0\tA\t*\n"))
	samtools := func(args ...string) clients.Outcome {
		settings := []string{"HTS_S3_HOST=" + strings.TrimPrefix(site.S3, "http://"), "HTS_S3_ADDRESS_STYLE=path", "/usr/bin/samtools"}
		return clients.Run(t.Context(), d.Site, d.key, "/usr/bin/env", append(settings, args...)...)
	}
	must(t, samtools("sort", "-o", "s3+http://reads/sorted.bam", "in.sam"))
	if got := samtools("view", "s3+http://reads/sorted.bam"); !got.OK || !strings.HasPrefix(got.Output, "first\t") || !strings.Contains(got.Output, "\nsecond\t") {
		t.Errorf("the stored file has: %s", got.Output)
	}
}
