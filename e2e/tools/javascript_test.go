package tools

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"testing"
)

func init() { register("javascript", testJavaScript) }

const corsRules = `<CORSConfiguration><CORSRule><AllowedOrigin>%s</AllowedOrigin><AllowedHeader>*</AllowedHeader>
	<AllowedMethod>PUT</AllowedMethod><AllowedMethod>POST</AllowedMethod></CORSRule></CORSConfiguration>`

func testJavaScript(t *testing.T, p tool) {
	chromium, err := exec.LookPath("chromium")
	check(t, err)
	page := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "<!DOCTYPE html><title>Upload</title>")
	}))
	defer page.Close()

	forEachTarget(t, allTargets, func(t *testing.T, at target) {
		at.put(t, targetBucket+"?cors", fmt.Sprintf(corsRules, page.URL))
		dir := p.workspace(t)
		writeFile(t, dir+"/client.mjs", at.printed.section(t, "JavaScript")+"export { s3 };\n")
		env := append(at.placeEnv(), "CHROMIUM="+chromium, "PAGE="+page.URL, "GATEWAY_HOST="+gatewayHost)
		p.runTests(t, at.kind, command(t, dir, env, "node", "--test-reporter=junit", "--test-reporter-destination="+reportFile, "upload.test.mjs"))
	})
}
