package api

import (
	"encoding"
	"encoding/json"
	"math"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/manual"
)

// TestReferenceOpenAPI writes the OpenAPI document of /v1. Package e2e/openapi validates it, and
// the responses of a running store against it.
func TestReferenceOpenAPI(t *testing.T) {
	t.Parallel()
	g := &openAPIGenerator{t: t, schemas: jsonObject{"Error": errorSchema}, names: callNames(t)}
	paths := map[string]jsonObject{}
	for i := range v1Routes {
		method, template, _ := strings.Cut(v1Routes[i].Pattern, " ")
		if paths[template] == nil {
			paths[template] = jsonObject{}
		}
		paths[template][strings.ToLower(method)] = g.operation(&v1Routes[i])
	}
	document, err := json.MarshalIndent(jsonObject{
		"openapi": "3.0.3",
		"info": jsonObject{
			"title": "Doorward", "version": "1", "license": jsonObject{"name": "Apache-2.0"},
			"description": "The JSON API for what AWS IAM and STS have no call for. Generated from package api/v1; api.md describes headers and errors.",
		},
		"paths":    paths,
		"security": []jsonObject{{"sigv4": []string{}}},
		"components": jsonObject{
			"schemas":   g.schemas,
			"responses": jsonObject{"Error": jsonObject{"description": "An error; see errors.md.", "content": jsonContent(schemaRef("Error"))}},
			"securitySchemes": jsonObject{"sigv4": jsonObject{
				"type": "apiKey", "in": "header", "name": "Authorization", "x-amazon-apigateway-authtype": "awsSigv4",
				"description": "AWS Signature Version 4 for the service `iam`.",
			}},
		},
	}, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	manual.Page(t, "../docs/reference/openapi.json", string(document)+"\n")
}

type jsonObject = map[string]any

var errorSchema = jsonObject{"type": "object", "required": []string{"error"}, "properties": jsonObject{
	"error": jsonObject{"type": "object", "required": []string{"code", "message", "request_id"}, "properties": jsonObject{
		"code": jsonObject{"type": "string"}, "message": jsonObject{"type": "string"}, "request_id": jsonObject{"type": "string"},
	}},
}}

func schemaRef(name string) jsonObject { return jsonObject{"$ref": "#/components/schemas/" + name} }

func jsonContent(schema jsonObject) jsonObject {
	return jsonObject{"application/json": jsonObject{"schema": schema}}
}

// callNames returns the Go name of each call of package v1 by its pattern.
func callNames(t *testing.T) map[string]string {
	declaration := regexp.MustCompile(`(\w+) += Call\[.*\]\{\w+\("([^"]+)"`)
	files, _ := filepath.Glob("v1/*.go")
	names := map[string]string{}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range declaration.FindAllStringSubmatch(string(source), -1) {
			names[match[2]] = match[1]
		}
	}
	return names
}

type openAPIGenerator struct {
	t       *testing.T
	names   map[string]string
	schemas jsonObject
}

func (g *openAPIGenerator) operation(r *route) jsonObject {
	if g.names[r.Pattern] == "" {
		g.t.Errorf("package v1 does not declare %s as NAME = Call[…]{…}", r.Pattern)
	}
	operation := jsonObject{
		"operationId": g.names[r.Pattern], "description": r.Purpose,
		"responses": jsonObject{
			"200":     jsonObject{"description": "Success.", "content": g.responseContent(r)},
			"default": jsonObject{"$ref": "#/components/responses/Error"},
		},
	}
	if r.Permission != "" {
		operation["x-permission"] = r.Permission
	}
	if r.service == "" {
		operation["security"] = []jsonObject{}
	}
	if r.in != reflect.TypeFor[v1.None]() {
		operation["requestBody"] = jsonObject{"required": true, "content": jsonContent(g.schema(r.in))}
	}
	var parameters []jsonObject
	for _, p := range r.Params {
		parameters = append(parameters, openAPIParameter(p))
	}
	if parameters != nil {
		operation["parameters"] = parameters
	}
	return operation
}

func (g *openAPIGenerator) responseContent(r *route) jsonObject {
	if r.out == reflect.TypeFor[v1.Stream]() {
		return jsonObject{"application/octet-stream": jsonObject{"schema": jsonObject{"type": "string", "format": "binary"}}}
	}
	if !r.addsIndex {
		return jsonContent(g.schema(r.out))
	}
	g.schemas["Indexed"] = jsonObject{"type": "object", "required": []string{"index"}, "properties": jsonObject{
		"index": jsonObject{"type": "integer", "format": "int64", "description": "The Raft index of the change, or of the state that was read."},
	}}
	return jsonContent(jsonObject{"allOf": []jsonObject{g.schema(r.out), schemaRef("Indexed")}})
}

func openAPIParameter(p v1.Param) jsonObject {
	schema, minimum, maximum := jsonObject{"type": "string"}, "minLength", "maxLength"
	switch p.Kind {
	case v1.Integer:
		schema["type"], minimum, maximum = "integer", "minimum", "maximum"
	case v1.Boolean:
		schema["type"] = "boolean"
	}
	if p.Min != 0 {
		schema[minimum] = p.Min
	}
	if p.Max != 0 && p.Max != math.MaxInt {
		schema[maximum] = p.Max
	}
	if p.OneOf != nil {
		schema["enum"] = p.OneOf
	}
	if p.Wildcard != "" {
		return jsonObject{"name": p.Wildcard, "in": "path", "required": true, "schema": schema}
	}
	return jsonObject{"name": p.Name, "in": "query", "required": p.Required, "schema": schema}
}

// schema describes how encoding/json represents a type. A type with its own JSON form has to be listed here.
func (g *openAPIGenerator) schema(t reflect.Type) jsonObject {
	switch pointer := reflect.PointerTo(t); {
	case t == reflect.TypeFor[v1.Time](), t == reflect.TypeFor[time.Time]():
		return jsonObject{"type": "string", "format": "date-time"}
	case t == reflect.TypeFor[portable.Text]():
		return jsonObject{"oneOf": []jsonObject{{"type": "string"}, {"type": "object"}}, "description": "A policy document, or its JSON text."}
	case t == reflect.TypeFor[json.RawMessage](), t.Kind() == reflect.Interface:
		return jsonObject{"nullable": true}
	case strings.HasPrefix(t.Name(), "Nullable["):
		value, _ := t.FieldByName("Value")
		return g.schema(value.Type)
	case pointer.Implements(reflect.TypeFor[json.Marshaler]()), pointer.Implements(reflect.TypeFor[json.Unmarshaler]()):
		g.t.Errorf("%v has its own JSON form: add it to openAPIGenerator.schema", t)
	case pointer.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return jsonObject{"type": "string"}
	}
	switch t.Kind() {
	case reflect.Bool:
		return jsonObject{"type": "boolean"}
	case reflect.String:
		return jsonObject{"type": "string"}
	case reflect.Float32, reflect.Float64:
		return jsonObject{"type": "number"}
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64, reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return jsonObject{"type": "integer", "format": "int64"}
	case reflect.Pointer:
		schema := g.schema(t.Elem())
		if schema["$ref"] != nil {
			schema = jsonObject{"allOf": []jsonObject{schema}}
		}
		schema["nullable"] = true
		return schema
	case reflect.Slice, reflect.Array:
		if t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8 {
			return jsonObject{"type": "string", "format": "byte", "nullable": true}
		}
		return jsonObject{"type": "array", "items": g.schema(t.Elem()), "nullable": true}
	case reflect.Map:
		return jsonObject{"type": "object", "additionalProperties": g.schema(t.Elem()), "nullable": true}
	case reflect.Struct:
		return g.structSchema(t)
	}
	g.t.Errorf("%v has no JSON form", t)
	return jsonObject{}
}

// structSchema refers to a component, which has the Go name of the type, after its package unless that is v1.
func (g *openAPIGenerator) structSchema(t reflect.Type) jsonObject {
	properties := jsonObject{}
	schema := jsonObject{"type": "object", "properties": properties}
	if t.Name() == "" {
		g.addProperties(t, properties)
		return schema
	}
	name := strings.TrimPrefix(path.Base(t.PkgPath())+"."+t.Name(), "v1.")
	if g.schemas[name] == nil {
		g.schemas[name] = schema // before its properties, which may refer to it
		g.addProperties(t, properties)
	}
	return schemaRef(name)
}

// addProperties adds the fields of a struct, which hide those of embedded structs.
func (g *openAPIGenerator) addProperties(t reflect.Type, properties jsonObject) {
	var embedded []reflect.Type
	for field := range t.Fields() {
		name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch {
		case name == "-" || !field.IsExported() && !field.Anonymous:
		case field.Anonymous && name == "":
			embedded = append(embedded, field.Type)
		case name == "":
			g.t.Errorf("%v.%s has no JSON name", t, field.Name)
		case properties[name] != nil:
		case strings.Contains(options, "string"):
			properties[name] = jsonObject{"type": "string"}
		default:
			properties[name] = g.schema(field.Type)
		}
	}
	for _, t := range embedded {
		if t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		g.addProperties(t, properties)
	}
}
