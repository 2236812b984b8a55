package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

// shapes maps the path of each field to the set of its types and formats.
type shapes map[string]map[string]bool

func (s shapes) add(path, shape string) {
	if s[path] == nil {
		s[path] = map[string]bool{}
	}
	s[path][shape] = true
}

// compare describes each released field that is missing, or has another set of shapes.
func compare(released, now shapes) (broken []string) {
	for _, path := range slices.Sorted(maps.Keys(released)) {
		was := slices.Sorted(maps.Keys(released[path]))
		if now[path] == nil {
			broken = append(broken, fmt.Sprintf("%s: removed, was %v", path, was))
		} else if !maps.Equal(released[path], now[path]) {
			broken = append(broken, fmt.Sprintf("%s: is %v, was %v", path, slices.Sorted(maps.Keys(now[path])), was))
		}
	}
	return broken
}

// formats are the forms of strings that programs parse. The first match counts.
var formats = []struct {
	name    string
	pattern *regexp.Regexp
}{
	{"time", regexp.MustCompile(`^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d`)},
	{"day", regexp.MustCompile(`^\d{4}-\d\d-\d\d$`)},
	{"ARN", regexp.MustCompile(`^arn:\S+$`)},
	{"duration", regexp.MustCompile(`^([\d.]+(h|m|s|ms|µs))+$`)},
	{"string", regexp.MustCompile(``)},
}

// addValue adds a decoded JSON value and its parts.
func (s shapes) addValue(path string, value any) {
	switch v := value.(type) {
	case map[string]any:
		s.add(path, "object")
		for name, field := range v {
			if formats[0].pattern.MatchString(name) {
				name = "TIME"
			}
			s.addValue(path+"."+name, field)
		}
	case []any:
		s.add(path, "array")
		for _, item := range v {
			s.addValue(path+"[]", item)
		}
	case string:
		for _, f := range formats {
			if f.pattern.MatchString(v) {
				s.add(path, f.name)
				break
			}
		}
	case float64:
		s.add(path, "number")
	case bool:
		s.add(path, "boolean")
	default:
		s.add(path, "null")
	}
}

// addJSON adds a sequence of JSON values, which must not be empty.
func (s shapes) addJSON(path, text string) error {
	for d := json.NewDecoder(strings.NewReader(text)); ; {
		var value any
		if err := d.Decode(&value); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		s.addValue(path+" ", value)
		if !d.More() {
			return nil
		}
	}
}

var (
	metricSample = regexp.MustCompile(`(?m)^(doorward_\w+)(\{.*\})? `)
	metricLabel  = regexp.MustCompile(`[{,](\w+)="`)
)

// addMetrics adds the names and labels in Prometheus's text format.
func (s shapes) addMetrics(text string) {
	for _, sample := range metricSample.FindAllStringSubmatch(text, -1) {
		s.add(sample[1], "metric")
		for _, label := range metricLabel.FindAllStringSubmatch(sample[2], -1) {
			s.add(sample[1]+"{"+label[1]+"}", "label")
		}
	}
}

// addOpenAPI adds the parameters, requests and responses of each operation.
func (s shapes) addOpenAPI(file string) error {
	var document struct {
		Paths      map[string]map[string]any
		Components struct{ Schemas map[string]any }
	}
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &document)
	}
	for path, operations := range document.Paths {
		for method, operation := range operations {
			s.add(method+" "+path, "operation")
			s.addSchema(method+" "+path, operation, document.Components.Schemas, nil)
		}
	}
	return err
}

// addSchema walks a part of an OpenAPI document. It follows references, so the names of schemas do not matter. open are those that
// it is already in.
func (s shapes) addSchema(path string, node any, schemas map[string]any, open []string) {
	list, _ := node.([]any)
	for _, item := range list {
		s.addSchema(path, item, schemas, open)
	}
	object, _ := node.(map[string]any)
	if name, isParameter := object["name"].(string); isParameter {
		path += "?" + name
	}
	for key, value := range object {
		switch text, _ := value.(string); key {
		case "$ref":
			if name := text[strings.LastIndexByte(text, '/')+1:]; !slices.Contains(open, name) {
				s.addSchema(path, schemas[name], schemas, append(open, name))
			}
		case "type", "format":
			s.add(path, text)
		case "properties", "responses":
			for name, part := range value.(map[string]any) {
				s.addSchema(path+"."+name, part, schemas, open)
			}
		case "items", "additionalProperties":
			s.addSchema(path+"[]", value, schemas, open)
		case "requestBody":
			s.addSchema(path+" body", value, schemas, open)
		default:
			s.addSchema(path, value, schemas, open)
		}
	}
}
