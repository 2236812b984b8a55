package accesslog

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// checkText sets every field of an event, to text where it is a string, and checks all formats.
func checkText(t *testing.T, text string) {
	at := time.Date(2026, 2, 3, 4, 5, 6, 789, time.UTC)
	fill := func(text string) (e v1.AccessEvent) {
		for _, field := range reflect.ValueOf(&e).Elem().Fields() {
			switch field.Kind() {
			case reflect.String:
				field.SetString(text)
			case reflect.Bool:
				field.SetBool(true)
			case reflect.Pointer:
				field.Set(reflect.ValueOf(&text))
			default:
				field.SetInt(200)
			}
		}
		e.Time = at.Format(timeLayout)
		return e
	}
	e, decoded := fill(text), v1.AccessEvent{}
	line := appendEvent(nil, at, &e)
	if err := json.Unmarshal(line, &decoded); err != nil || !reflect.DeepEqual(decoded, fill(string([]rune(text)))) || strings.Count(string(line), "\n") != 1 {
		t.Fatalf("%q is encoded as %s: %v", text, line, err)
	}
	if got := findValue(line, keyField); string(got) != string(appendEscaped(nil, text)) || string(findTime(line)) != e.Time {
		t.Fatalf("the key of %s is %s", line, got)
	}
	if amazon := FormatAmazon(&e); !amazonLine.MatchString(amazon) {
		t.Fatalf("%q is not a line of 27 fields", amazon)
	}
}

var amazonLine = regexp.MustCompile(`^([!#-~]+ ){2}\[[^\]]+\] ([!#-~]+ ){5}"[ !#-~]+" ([!#-~]+ ){6}("[ !#-~]+" ){2}([!#-~]+ ){9}-$`)

func TestEveryFieldSurvivesAnyText(t *testing.T) {
	t.Parallel()
	random, pieces := rand.New(rand.NewPCG(1, 2)), []string{"plain", "a", " ", `"`, `\`, "\n", "\x00", "\x1f", "\x7f", "ü", "\xff", "\u2028", keyField}
	for range 500 {
		var text string
		for range random.IntN(12) {
			text += pieces[random.IntN(1+random.IntN(len(pieces)))]
		}
		checkText(t, text)
	}
}

func FuzzEvent(f *testing.F) {
	f.Add("photos/2026/\"a\".jpg\n")
	f.Fuzz(checkText)
}

// FuzzOutsideBytes gives the same bytes to every parser of markers, objects and responses.
func FuzzOutsideBytes(f *testing.F) {
	f.Add("2026-12-01T22:00:00.000000000Z_ABCDEFGHIJKLMNOP_7")
	f.Add("account=111111111111/type=read/date=2026-12-01/220000.000000000-210000.000000000-ABCDEFGHIJKLMNOP-host-1.json.gz")
	f.Add(`{"time":"2026-12-01T22:00:00.000000000Z","principal":"\`)
	f.Add(`<DeleteResult><Error><Key>a</Key><Code>InternalError</Code></Error></DeleteResult>`)
	f.Fuzz(func(t *testing.T, text string) {
		if at, ok := parseMarker(text); ok {
			if again, _ := parseMarker(at.marker()); again != at {
				t.Errorf("the marker %q changes", text)
			}
		}
		if o, ok := parseObjectKey(text); ok && len(o.newest) != len(timeLayout) {
			t.Errorf("%q ends at %q", text, o.newest)
		}
		parseDeleteResult([]byte(text))
		findErrorCode([]byte(text))
		q := everything(physics, 1)
		q.User, q.Role = "alice", "backup"
		s, _ := new(Log).newSearch(&q)
		for _, compressed := range []bool{false, true} {
			_ = (&source{chunks: [][]byte{[]byte(text)}, compressed: compressed}).readLines(s.collect)
		}
		s.fill(new(v1.AccessLogPage), position{})
	})
}

func TestAmazonFormat(t *testing.T) {
	t.Parallel()
	e := v1.AccessEvent{
		Time: "2026-12-16T14:02:11.5Z", Principal: "arn:aws:iam::111111111111:user/alice", Remote: "[2001:db8::1]:5000", Method: "POST", Bucket: "photos",
		Key: "a b.jpg", Status: 200, ID: "ID1", Took: 12e6, Operation: "DeleteObjects", Owner: physics, Version: "v1", TLS: "1.3", UserAgent: "rclone/v1 (linux)",
	}
	const want = `111111111111 photos [16/Dec/2026:14:02:11 +0000] 2001:db8::1 arn:aws:iam::111111111111:user/alice ID1 BATCH.DELETE.OBJECT a%20b.jpg ` +
		`"POST /photos/a%20b.jpg HTTP/1.1" 204 - - - 12 - "-" "rclone/v1 (linux)" v1 - - - - - TLSv1.3 - - -`
	if got := FormatAmazon(&e); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	for want, e := range map[string]v1.AccessEvent{
		"REST.HEAD.OBJECT": {Method: "HEAD", Operation: "HeadObject"}, "REST.GET.BUCKET": {Method: "GET", Operation: "ListObjectsV2"},
		"REST.PUT.BUCKET": {Method: "PUT", Operation: "CreateBucket"}, "REST.PUT.VERSIONING": {Method: "PUT", Operation: "PutBucketVersioning"},
		"REST.COPY.OBJECT": {Operation: "CopyObject", CopySource: "a/b"}, "REST.COPY.OBJECT_GET": {Operation: "CopyObject"},
	} {
		if got := amazonOperation(&e); got != want {
			t.Errorf("%s is %s, want %s", e.Operation, got, want)
		}
	}
}
