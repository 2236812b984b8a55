// Package clientlines has configuration templates for S3 clients. The CLI fills them in with this package. The console fills
// them in in the browser, so that it sends no secret.
package clientlines

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/doorward/doorward/internal/printable"
)

// JSON is the table of programs.
//
//go:embed clientlines.json
var JSON []byte

// Program is an S3 client with its configuration.
type Program struct {
	Name string `json:"name"`
	// Bucket is true if the configuration requires a bucket.
	Bucket bool `json:"bucket"`
	// Text has the placeholders {id}, {secret}, {endpoint}, {region}, {path} and {ca}. A quotation mark in the braces selects the
	// quoting: {path'} for a shell, {path"} for Python and JavaScript. Without a CA bundle, the lines with {ca} are omitted.
	Text string `json:"text"`
}

// Values are the values of the placeholders.
type Values struct {
	ID, Secret string
	// Endpoint is the URL of the S3 server. Path is the bucket and folder, and may be empty.
	Endpoint, Path string
	// Region is the region of the S3 server. Default: us-east-1.
	Region string
	// CABundle is the file of a private certificate authority, and may be empty.
	CABundle string
}

var placeholder = regexp.MustCompile(`\{(\w+)(['"]?)\}`)

// Fill returns the programs with their placeholders replaced. If Path is empty, it omits the programs that require a bucket.
func Fill(v Values) (filled []Program) {
	var programs []Program
	if err := json.Unmarshal(JSON, &programs); err != nil {
		panic(err) // the JSON is embedded
	}
	values := map[string]string{"id": v.ID, "secret": v.Secret, "endpoint": v.Endpoint, "path": v.Path, "region": cmp.Or(v.Region, "us-east-1")}
	values["ca"] = v.CABundle
	for _, p := range programs {
		if p.Bucket && v.Path == "" {
			continue
		}
		if v.CABundle == "" {
			p.Text = strings.Join(slices.DeleteFunc(strings.Split(p.Text, "\n"), hasCA), "\n")
		}
		p.Text = placeholder.ReplaceAllStringFunc(p.Text, func(text string) string {
			found := placeholder.FindStringSubmatch(text)
			return quote(values[found[1]], found[2])
		})
		filled = append(filled, p)
	}
	return filled
}

func hasCA(line string) bool { return strings.Contains(line, "{ca") }

func quote(value, by string) string {
	switch {
	case by == "'" && value != "":
		return printable.ShellWord(value)
	case by == `"`:
		var text strings.Builder
		encoder := json.NewEncoder(&text)
		encoder.SetEscapeHTML(false)
		_ = encoder.Encode(value) // encoding a string cannot fail
		return strings.TrimSpace(text.String())
	}
	return value
}
