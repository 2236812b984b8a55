package lifecycle

import (
	"crypto/sha256"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"
)

// configurationXML retains which elements a client has sent, because Terraform compares them with those that it reads.
type configurationXML []ruleXML

func (c configurationXML) convert() (rules Rules) {
	for _, r := range c {
		rules = append(rules, r.convert())
	}
	return rules
}

var emptyElements = strings.NewReplacer("<Filter></Filter>", "<Filter/>", "<Prefix></Prefix>", "<Prefix/>")

func (c configurationXML) encode(namespace string) []byte {
	text, _ := xml.Marshal(struct { // strings and numbers always have an encoding
		XMLName xml.Name
		Rule    []ruleXML
	}{xml.Name{Space: namespace, Local: "LifecycleConfiguration"}, c})
	return []byte(emptyElements.Replace(string(text)))
}

// generateIDs returns the ID that each rule has without one of its own. It follows from the rule's effect, so that it survives
// changes of other rules. Stored rules have no other record of it, so the hashed text never changes.
func (c configurationXML) generateIDs() (ids []string) {
	copies := map[string]int{}
	for _, r := range c.convert() {
		effect := fmt.Sprintf("%t %q %d %t %d %d %d", r.Enabled, r.Prefix, r.Days, r.ExpiredObjectDeleteMarker, r.NoncurrentDays, r.NewerNoncurrentVersions, r.UploadDays)
		copies[effect]++
		ids = append(ids, fmt.Sprintf("%.10x", sha256.Sum256(fmt.Append(nil, effect, " ", copies[effect]))))
	}
	return ids
}

func (c configurationXML) withIDs() configurationXML {
	taken := map[string]bool{}
	for _, r := range c {
		taken[r.ID] = true
	}
	c = slices.Clone(c)
	for i, id := range c.generateIDs() {
		for taken[id] { // by a rule that a client has edited
			id += "-"
		}
		if c[i].ID == "" {
			c[i].ID = id
		}
	}
	return c
}

func (c configurationXML) withoutGeneratedIDs() configurationXML {
	c = slices.Clone(c)
	for i, id := range c.generateIDs() {
		if c[i].ID == id {
			c[i].ID = ""
		}
	}
	return c
}
