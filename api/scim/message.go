package scim

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
)

// The schemas of resources and messages.
const (
	UserSchema       = "urn:ietf:params:scim:schemas:core:2.0:User"
	GroupSchema      = "urn:ietf:params:scim:schemas:core:2.0:Group"
	EnterpriseSchema = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
	listSchema       = "urn:ietf:params:scim:api:messages:2.0:ListResponse"
	errorSchema      = "urn:ietf:params:scim:api:messages:2.0:Error"
)

// Error is a SCIM error response.
type Error struct {
	Status int
	Type   string // scimType; optional
	Detail string
}

// Error returns the detail.
func (e *Error) Error() string { return e.Detail }

// Write sends a response. A nil body sends only the status.
func Write(w http.ResponseWriter, status int, body any) {
	if body == nil {
		w.WriteHeader(status)
		return
	}
	w.Header().Set("Content-Type", "application/scim+json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client has disconnected
}

// WriteError sends an error response.
func WriteError(w http.ResponseWriter, e *Error) {
	if e.Status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Bearer error="invalid_token"`) // RFC 6750, section 3
	}
	body := map[string]any{"schemas": []string{errorSchema}, "status": strconv.Itoa(e.Status), "detail": e.Detail}
	if e.Type != "" {
		body["scimType"] = e.Type
	}
	Write(w, e.Status, body)
}

// Page is the requested part of a list.
type Page struct{ Start, Count int }

// The default and maximum page sizes.
const (
	defaultCount = 100
	maxCount     = 1000
)

// ParsePage reads startIndex, which begins at 1, and count.
func ParsePage(start, count string) (p Page, err error) {
	p = Page{1, defaultCount}
	for _, n := range []struct {
		text, name string
		to         *int
	}{{start, "startIndex", &p.Start}, {count, "count", &p.Count}} {
		if n.text == "" {
			continue
		}
		if *n.to, err = strconv.Atoi(n.text); err != nil {
			return p, &Error{400, "invalidValue", fmt.Sprintf("%s is %q; it must be a number.", n.name, n.text)}
		}
	}
	return Page{max(p.Start, 1), min(max(p.Count, 0), maxCount)}, nil
}

// List collects a page.
type List struct {
	page      Page
	total     int
	resources []Resource
}

// NewList returns an empty list for a page.
func NewList(p Page) *List { return &List{page: p, resources: []Resource{}} }

// Add counts a resource, and calls the function only if the resource is on the page.
func (l *List) Add(resource func() Resource) {
	if l.total++; l.total >= l.page.Start && len(l.resources) < l.page.Count {
		l.resources = append(l.resources, resource())
	}
}

// All returns a list response with all the given resources.
func All(resources []Resource) any {
	return (&List{Page{1, len(resources)}, len(resources), resources}).Message()
}

// Message returns the list response.
func (l *List) Message() any {
	return map[string]any{
		"schemas": []string{listSchema}, "totalResults": l.total, "startIndex": l.page.Start, "itemsPerPage": len(l.resources), "Resources": l.resources,
	}
}

// Config returns the ServiceProviderConfig response.
func Config() any {
	no := map[string]any{"supported": false}
	return map[string]any{
		"schemas":          []string{"urn:ietf:params:scim:schemas:core:2.0:ServiceProviderConfig"},
		"documentationUri": "https://www.rfc-editor.org/rfc/rfc7644",
		"patch":            map[string]any{"supported": true},
		// Authentik uses maxOperations as the maximum number of members per PATCH.
		"bulk":                  map[string]any{"supported": false, "maxOperations": 1000, "maxPayloadSize": 1 << 20},
		"filter":                map[string]any{"supported": true, "maxResults": maxCount},
		"changePassword":        no,
		"sort":                  no,
		"etag":                  no,
		"authenticationSchemes": []any{map[string]any{"type": "oauthbearertoken", "name": "Bearer token", "description": "The token of the account", "primary": true}},
	}
}

// Types returns the entries of the ResourceTypes response.
func Types() []Resource {
	kind := func(name, schema string, extensions ...any) Resource {
		r := Resource{"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:ResourceType"}, "id": name, "name": name, "endpoint": "/" + name + "s", "schema": schema}
		if len(extensions) > 0 {
			r["schemaExtensions"] = extensions
		}
		return r
	}
	return []Resource{kind("User", UserSchema, map[string]any{"schema": EnterpriseSchema, "required": false}), kind("Group", GroupSchema)}
}

// Schemas returns the attributes that Doorward declares. Other attributes are stored too.
func Schemas() []Resource {
	text := func(name string) map[string]any { return declareAttribute(name, "string") }
	unique := func(name string) map[string]any {
		a := text(name)
		a["required"] = true
		a["uniqueness"] = "server"
		return a
	}
	list := func(name string, parts ...any) map[string]any {
		a := declareAttribute(name, "complex")
		a["multiValued"] = true
		a["subAttributes"] = parts
		return a
	}
	references := func(name, kind string) map[string]any {
		ref := declareAttribute("$ref", "reference")
		ref["referenceTypes"] = []string{kind}
		return list(name, text("value"), text("display"), ref)
	}
	schema := func(id, name string, attributes ...any) Resource {
		return Resource{"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Schema"}, "id": id, "name": name, "attributes": attributes}
	}
	emails := list("emails", text("value"), text("type"), declareAttribute("primary", "boolean"))
	groups := references("groups", "Group")
	groups["mutability"] = "readOnly"
	return []Resource{
		schema(UserSchema, "User", unique("userName"), text("externalId"), declareAttribute("active", "boolean"), text("displayName"), emails, groups),
		schema(GroupSchema, "Group", unique("displayName"), text("externalId"), references("members", "User")),
		schema(EnterpriseSchema, "EnterpriseUser", text("employeeNumber"), text("department")),
	}
}

// declareAttribute returns the definition of an optional attribute with one value (RFC 7643, section 7).
func declareAttribute(name, kind string) map[string]any {
	return map[string]any{
		"name": name, "type": kind, "multiValued": false, "required": false, "caseExact": name == "externalId",
		"mutability": "readWrite", "returned": "default", "uniqueness": "none",
	}
}
