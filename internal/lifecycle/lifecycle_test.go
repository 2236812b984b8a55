package lifecycle

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

const (
	enabled = "<Status>Enabled</Status>"
	oneDay  = "<Expiration><Days>1</Days></Expiration>"
)

func configuration(rules ...string) []byte {
	return []byte(`<LifecycleConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Rule>` + strings.Join(rules, "</Rule><Rule>") + "</Rule></LifecycleConfiguration>")
}

func noncurrent(content string) string {
	return "<NoncurrentVersionExpiration>" + content + "</NoncurrentVersionExpiration>"
}

var invalid = map[string]struct {
	document []byte
	code     iam.Code
}{
	"no document":           {nil, malformedXML},
	"another root":          {[]byte("<CORSConfiguration><Rule>" + enabled + oneDay + "</Rule></CORSConfiguration>"), malformedXML},
	"text before the root":  {append([]byte("x"), configuration(enabled+oneDay)...), malformedXML},
	"text after the root":   {append(configuration(enabled+oneDay), '<'), malformedXML},
	"two documents":         {slices.Repeat(configuration(enabled+oneDay), 2), malformedXML},
	"no rule":               {[]byte("<LifecycleConfiguration/>"), malformedXML},
	"too large":             {configuration(enabled + oneDay + strings.Repeat(" ", MaxBytes)), "MaxMessageLengthExceeded"},
	"a lowercase status":    {configuration("<Status>enabled</Status>" + oneDay), malformedXML},
	"no action":             {configuration(enabled), sigv4.InvalidRequest},
	"two prefixes":          {configuration(enabled + oneDay + "<Prefix>a/</Prefix><Prefix/>"), malformedXML},
	"a prefix and a filter": {configuration(enabled + oneDay + "<Prefix>a/</Prefix><Filter/>"), malformedXML},
	"text in a filter":      {configuration(enabled + oneDay + "<Filter>a/</Filter>"), malformedXML},
	"a long prefix":         {configuration(enabled + oneDay + "<Prefix>" + strings.Repeat("a", 1025) + "</Prefix>"), sigv4.InvalidRequest},
	"a long ID":             {configuration(enabled + oneDay + "<ID>" + strings.Repeat("a", 256) + "</ID>"), sigv4.InvalidArgument},
	"one ID twice":          {configuration(enabled+oneDay+"<ID>a</ID>", enabled+oneDay+"<ID>a</ID>"), sigv4.InvalidArgument},
	"zero days":             {configuration(enabled + "<Expiration><Days>0</Days></Expiration>"), sigv4.InvalidArgument},
	"days that overflow":    {configuration(enabled + "<Expiration><Days>4294967297</Days></Expiration>"), malformedXML},
	"an empty expiration":   {configuration(enabled + "<Expiration/>"), malformedXML},
	"days and markers":      {configuration(enabled + "<Expiration><Days>1</Days><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>"), malformedXML},
	"versions without days": {configuration(enabled + noncurrent("<NewerNoncurrentVersions>1</NewerNoncurrentVersions>")), sigv4.NotImplemented},
	"101 versions":          {configuration(enabled + noncurrent("<NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>101</NewerNoncurrentVersions>")), sigv4.InvalidArgument},
	"negative versions":     {configuration(enabled + noncurrent("<NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>-1</NewerNoncurrentVersions>")), sigv4.InvalidArgument},
	"uploads without days":  {configuration(enabled + "<AbortIncompleteMultipartUpload/>"), sigv4.InvalidArgument},
	"a tag":                 {configuration(enabled + oneDay + "<Filter><Tag><Key>a</Key><Value>b</Value></Tag></Filter>"), sigv4.NotImplemented},
	"a date":                {configuration(enabled + "<Expiration><Date>2030-01-01T00:00:00Z</Date></Expiration>"), sigv4.NotImplemented},
	"a disabled transition": {configuration("<Status>Disabled</Status><Transition><Days>1</Days></Transition>"), sigv4.NotImplemented},
	"an element in a value": {configuration(enabled + oneDay + "<Prefix><Prefix>a/</Prefix></Prefix>"), sigv4.NotImplemented},
}

func TestInvalidRulesGetTheErrorsOfS3(t *testing.T) {
	for name, c := range invalid {
		_, err := Parse(c.document)
		e, ok := errors.AsType[*sigv4.Error](err)
		if isUnsupported := c.code == sigv4.NotImplemented; !ok || e.Code != c.code || IsUnsupported(err) != isUnsupported || (e.Status == 501) != isUnsupported {
			t.Errorf("%s: got %v, want %s", name, err, c.code)
		}
	}
}

func TestRuleNeedsItsActionsOnItsFolder(t *testing.T) {
	for _, c := range []struct {
		rule, folder string
		actions      []s3.Action
	}{
		{enabled + oneDay + "<Prefix>a/b/c</Prefix>", "a/b/", []s3.Action{s3.DeleteObject}},
		{"<Status>Disabled</Status>" + oneDay + "<Filter><Prefix>a/</Prefix></Filter>", "a/", nil},
		{enabled + "<Prefix>a</Prefix><Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>", "", []s3.Action{s3.DeleteObjectVersion}},
		{enabled + "<Filter/><Expiration><ExpiredObjectDeleteMarker>false</ExpiredObjectDeleteMarker></Expiration>", "", nil},
		{enabled + oneDay + noncurrent("<NoncurrentDays>1</NoncurrentDays>") + "<AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload>",
			"", []s3.Action{s3.DeleteObject, s3.DeleteObjectVersion, s3.AbortMultipartUpload}},
	} {
		rules, err := Parse(configuration(c.rule))
		if err != nil || rules[0].Folder() != c.folder || !slices.Equal(rules[0].Actions(), c.actions) {
			t.Errorf("%s: got %+v, %v", c.rule, rules, err)
		}
	}
}

func TestExpirationRoundsUpToMidnightUTC(t *testing.T) {
	for since, want := range map[string]string{
		"2014-01-15T10:30:00Z":      "2014-01-19T00:00:00Z", // the example of S3's manual
		"2014-01-15T23:30:00-05:00": "2014-01-20T00:00:00Z",
	} {
		from, _ := time.Parse(time.RFC3339, since)
		if got := Expiration(from, 3).Format(time.RFC3339); got != want {
			t.Errorf("3 days after %s: got %s, want %s", since, got, want)
		}
	}
	if got := Expiration(time.Unix(0, 0), 1<<31-1); got.Year() < 5e6 {
		t.Errorf("the maximum number of days ends in %v", got)
	}
}
