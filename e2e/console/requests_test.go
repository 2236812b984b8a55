package console

import (
	"os"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestRequestsShowWhoDeletedAFile(t *testing.T) {
	tier.Long(t, tier.Console)
	dir, err := os.MkdirTemp("", "s3") // t.TempDir is too long for the path of a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	s := start(t, "--s3", "--sample", "--data", dir, "--gateway", "127.0.0.1:0") // as make run does
	s.doorward(t, "user", "create", "bob", "--secret-key", "Correct-Horse-7", "--policy", "readwrite")
	bob := s
	bob.AccessKeyID, bob.SecretAccessKey = "bob", "Correct-Horse-7"
	bob.send(t, "PUT", "photos/<b>a b.txt", "", "x")
	bob.send(t, "DELETE", "photos/mountains.jpg", "", "")
	store{Gateway: s.Gateway}.send(t, "GET", "photos/private.jpg", "", "")

	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Buckets")
	b.visit("#/buckets/photos/files/mountains.jpg")
	b.press("View requests")
	b.see("Requests for mountains.jpg")
	b.see("uploaded")
	b.press("deleted")
	b.see("DeleteObject")
	b.see("The log begins on")

	b.visit("#/buckets/photos/requests")
	b.see("photos/<b>a b.txt")
	b.see("Anonymous")
	b.see("tried to download")
	b.see("AccessDenied")
	b.review("bucket-requests")
	b.fill("File name begins with", "<b>a b")
	b.run(`await patiently("single event", () => loaded() && document.querySelectorAll("tbody tr").length === 1)`)

	b.visit("#/users/bob/requests")
	b.see("photos/mountains.jpg")

	// A policy that locks out its author is saved only after a confirmation, and can be removed.
	b.visit("#/buckets/photos/policy")
	b.press("Create a bucket policy")
	b.fill("Policy", `{"Version":"2012-10-17","Statement":[{"Sid":"OnlyTLS","Effect":"Deny","Principal":"*","Action":"s3:*",`+
		`"Resource":["arn:aws:s3:::photos","arn:aws:s3:::photos/*"],"Condition":{"Bool":{"aws:SecureTransport":"false"}}}]}`)
	b.press("Save")
	b.see("Statement 1 denies you changing this policy again")
	b.press("Save anyway")
	b.see("The policy is saved")
	b.reload()
	b.see("OnlyTLS")
	b.press("Delete")
	b.see("Access that only this policy grants is revoked")
	b.press("Delete")
	b.see("No bucket policy.")
}
