package middleware

import (
	"context"
	"reflect"
)

// unroutedContext hides the route that an outer router has matched, and keeps all other values. The gateway derives several
// requests from the client's. An inner router that found the client's route would follow it for each of them, even after a denial.
//
// Keys are recognized by their types, so that no router is imported. [net/http.ServeMux], echo and gin keep no route in the context.
type unroutedContext struct {
	context.Context
	escapedPath string // of the request that the gateway has built
}

// Value implements [context.Context].
func (c unroutedContext) Value(key any) any {
	t := reflect.TypeOf(key)
	if t == nil || t.String() == "*chi.contextKey" { // the import path differs between versions
		return nil
	}
	switch t.PkgPath() {
	case "goji.io/internal":
		if reflect.ValueOf(key).IsZero() { // a SubMux routes by this value, and panics without it
			return c.escapedPath
		}
		return nil
	case "goji.io/pattern", "github.com/gorilla/mux", "github.com/julienschmidt/httprouter":
		return nil
	}
	return c.Context.Value(key)
}
