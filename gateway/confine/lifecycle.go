package confine

import (
	"bytes"
	"encoding/xml"
	"io"
	"net/http"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/internal/lifecycle"
)

// ruleFeatures has the elements that make a lifecycle rule delete less, with the feature that each needs.
var ruleFeatures = map[string]compat.Feature{
	"ObjectSizeGreaterThan": compat.RuleLimits, "ObjectSizeLessThan": compat.RuleLimits, "NewerNoncurrentVersions": compat.RuleLimits,
	"Key": compat.RuleTags,
}

var errMalformedRules = &sigv4.Error{Code: "MalformedXML", Status: http.StatusBadRequest, Message: "The lifecycle configuration is not well-formed XML in UTF-8."}

// CheckLifecycle rejects a lifecycle configuration that the server would store without one of its restrictions, or that
// the built-in server would reject.
func (d *Dialect) CheckLifecycle(document []byte) error {
	const operation = s3.OpPutBucketLifecycleConfiguration
	if s3.CheckXMLLimits(document) != nil {
		return errMalformedRules
	}
	if d.Product == compat.BuiltIn {
		_, err := lifecycle.Parse(document)
		return err
	}
	decoder := xml.NewDecoder(bytes.NewReader(document))
	decoder.Strict = false                                                                           // as lenient as a server's parser may be
	decoder.CharsetReader = func(_ string, input io.Reader) (io.Reader, error) { return input, nil } // the names are ASCII
	var element string
	for {
		token, err := decoder.RawToken()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return errMalformedRules
		}
		switch t := token.(type) {
		case xml.StartElement:
			element = t.Name.Local
		case xml.EndElement:
			element = ""
		case xml.CharData:
			f, text := ruleFeatures[element], strings.TrimSpace(string(t))
			if f == compat.RuleLimits && text != "0" && text != "" && !d.Capabilities.Has(operation, f) {
				return d.errIgnored(element, operation.Name(), f)
			}
			if f == compat.RuleTags && text != "" && !d.Capabilities.Has(operation, f) {
				return d.errIgnored("Tag", operation.Name(), f)
			}
		}
	}
}
