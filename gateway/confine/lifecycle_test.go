package confine

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/gateway/compat"
)

func TestALifecycleRuleThatTheServerWouldWidenIsRejected(t *testing.T) {
	const size, tag = "<ObjectSizeGreaterThan> 1000 </ObjectSizeGreaterThan>", "<And><Tag><Key>0</Key><Value/></Tag></And>"
	for _, c := range []struct {
		product      compat.Product
		release      int
		filter, want string
	}{
		{compat.Ceph, 16, size, "lifecycle-limits"},
		{compat.Ceph, 18, "<s3:NewerNoncurrentVersions a=''><![CDATA[3]]></s3:NewerNoncurrentVersions>", "lifecycle-limits"},
		{compat.Ceph, 16, tag + "<Prefix>ObjectSizeLessThan</Prefix><ObjectSizeGreaterThan>0</ObjectSizeGreaterThan><ObjectSizeLessThan/> ", ""},
		{compat.Ceph, 16, "<<" + size, "well-formed"},
		{compat.Ceph, 19, size, ""},
		{compat.SeaweedFS, 400, tag, "lifecycle-tags"},
		{compat.SeaweedFS, 418, tag + size, ""},
		{compat.MinIO, 0, tag + size, ""},
	} {
		d := Dialect{Product: c.product, Capabilities: c.product.Behavior(c.release).Supports}
		err := d.CheckLifecycle([]byte(`<?xml version="1.0" encoding="US-ASCII"?><LifecycleConfiguration><Rule><Filter>` + c.filter + "</Filter></Rule></LifecycleConfiguration>"))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s %d with %s: %v", c.product, c.release, c.filter, err)
		}
	}
}
