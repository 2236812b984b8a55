package gateway

import (
	"bytes"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

// checkEventHold rejects an Object Lock event hold in a document, if the server would ignore it.
func (x *exchange) checkEventHold() error {
	if x.operation != s3.OpPutObjectRetention && x.operation != s3.OpPutObjectLockConfiguration {
		return nil
	}
	document, err := x.readDocument()
	if err != nil || !hasEventHold(document) {
		return err
	}
	return x.guard.CheckFeature(compat.EventHolds, "an event hold")
}

func hasEventHold(document []byte) bool {
	var lock struct {
		States   []string  `xml:"EventHold"`
		Duration *struct{} `xml:"EventHoldDuration"`
		Default  *struct{} `xml:"Rule>DefaultRetention>DefaultEventHold"`
	}
	if s3.DecodeXML(document, &lock) != nil { // the server's parser may accept it
		return bytes.Contains(document, []byte("EventHold"))
	}
	isOn := func(state string) bool { return state != "" && !strings.EqualFold(state, "OFF") }
	return lock.Duration != nil || lock.Default != nil || slices.ContainsFunc(lock.States, isOn)
}
