package tools

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
)

func init() { register("polaris", testPolaris) }

// testPolaris gives PyIceberg no key, so that it has only the credentials that the catalog issues for each table.
func testPolaris(t *testing.T, p tool) {
	classPath := p.compileJava(t, "Catalog.java", "Names.java")
	forEachTarget(t, wholeBuckets, func(t *testing.T, at target) {
		line := strings.TrimSpace(manualBlock(t, "integrations.md", "user create catalog"))
		at.printed = at.createApplication(t, line+at.posixFlags())
		createLakeRole(t, at.site, "catalog")
		p.runPytest(t, at.kind, []string{"CATALOG=" + startCatalog(t, at, classPath)}, "test_credentials.py")
	})
}

func startCatalog(t *testing.T, at target, classPath string) (url string) {
	address, err := freeport.Address()
	check(t, err)
	url = "http://" + address
	storage := manualBlock(t, "integrations.md", `"storageType"`, "https://s3.example.org", at.s3URL(), "https://store.example.com:8470", at.Endpoint)
	warehouse := fmt.Sprintf("s3://%s/%swarehouse", targetBucket, at.folder)
	catalog, err := process.Start(t.Context(), filepath.Join(t.TempDir(), "catalog.log"), at.keyEnv(t, shortLivedJVM),
		"java", "-cp", classPath, "org.apache.iceberg.rest.Catalog", url, warehouse, storage)
	check(t, err)
	t.Cleanup(func() { check(t, catalog.Stop()) })
	check(t, catalog.Until(t.Context(), func() error {
		connection, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return connection.Close()
	}))
	return url
}
