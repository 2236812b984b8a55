package api

import (
	"strings"
	"testing"
)

// TestAnswersSupposeARequestOfNow: S3 servers know the time of each request and whose the bucket is, so that nobody who
// asks what they would decide has to say it.
func TestAnswersSupposeARequestOfNow(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const resource = "arn:aws:s3:::photos/x"
	for name, condition := range map[string]string{
		"until":     `"DateLessThan":{"aws:CurrentTime":"2999-01-01T00:00:00Z"}`,
		"epoch":     `"NumericGreaterThan":{"aws:EpochTime":"1"}`,
		"region":    `"StringEquals":{"aws:RequestedRegion":"us-east-1"}`,
		"directly":  `"Bool":{"aws:ViaAWSService":"false"}`,
		"own":       `"StringEquals":{"aws:ResourceAccount":"000000000000"}`,
		"own-in-s3": `"StringEquals":{"s3:ResourceAccount":"000000000000"}`,
	} {
		under := strings.Replace(allow("s3:GetObject", "*"), `"Effect"`, `"Condition":{`+condition+`},"Effect"`, 1)
		for user, row := range map[string]struct {
			documents       []string
			effect, decided string
		}{
			"allowed-" + name: {[]string{under}, "ALLOW", "allowed"},
			"denied-" + name:  {[]string{allow("s3:GetObject", "*"), strings.Replace(under, "Allow", "Deny", 1)}, "DENY", "explicitDeny"},
		} {
			who := w.user(user, row.documents...)
			question := `"action":"s3:GetObject","resource":"` + resource + `"}`
			if got := w.mustJSON(w.root, "POST", "/v1/explain", `{"user":"`+user+`",`+question); got["effect"] != row.effect {
				t.Errorf("%s: %v", user, got)
			}
			if got := w.mustJSON(who, "POST", "/v1/caller/explain", `{`+question); got["effect"] != row.effect {
				t.Errorf("%s, told to the user: %v", user, got)
			}
			got := w.must(w.root, "SimulatePrincipalPolicy", "PolicySourceArn", "arn:aws:iam::000000000000:user/"+user,
				"ActionNames.member.1", "s3:GetObject", "ResourceArns.member.1", resource)
			if got.text("EvalDecision") != row.decided || strings.Contains(got.body, "<MissingContextValues><member>") {
				t.Errorf("%s, simulated: %s", user, got.body)
			}
		}
	}
}
