package download

import (
	"encoding/xml"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/s3err"
)

func TestRejectedRangesReportTheSizeOnce(t *testing.T) {
	for size := range int64(2) {
		object := Object{Size: size, Description: &s3.GetObjectOutput{ETag: new(`"a"`), LastModified: new(time.Now())}}
		_, _, err := object.selectBytes(&fasthttp.RequestCtx{}, &s3.GetObjectInput{Range: new("bytes=1-8388607")})
		failure, ok := err.(s3err.S3Error)
		if !ok || failure.StatusCode() != 416 {
			t.Fatalf("size %d: %v, want 416", size, err)
		}
		var document struct{ ActualObjectSize []int64 }
		body := failure.XMLBody("request", "host")
		if err := xml.Unmarshal(body, &document); err != nil || !slices.Equal(document.ActualObjectSize, []int64{size}) {
			t.Errorf("size %d: %s, %v", size, body, err)
		}
	}
}
