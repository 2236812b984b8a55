package routers

import (
	"net/http"
	"strings"

	chi4 "github.com/go-chi/chi"
	"github.com/go-chi/chi/v5"
	"github.com/gorilla/mux"
	"goji.io"
	"goji.io/pat"
	"goji.io/pattern"
)

// operation gets its bucket and key from the router, and never checks the method.
type operation func(w http.ResponseWriter, r *http.Request, bucket, key string)

// routes has the operations on buckets and on objects, by method.
type routes struct{ buckets, objects map[string]operation }

// s3Routers build the router that the middleware wraps.
var s3Routers = map[string]func(routes) http.Handler{
	"ServeMux": func(all routes) http.Handler {
		router := http.NewServeMux()
		add := func(method, path string, h http.Handler) { router.Handle(method+" "+path, h) }
		all.register(add, "/{bucket}", "/{bucket}/{key...}", func(r *http.Request) (string, string) {
			return r.PathValue("bucket"), r.PathValue("key")
		})
		return router
	},
	"chi 5": func(all routes) http.Handler {
		router := chi.NewRouter()
		all.register(router.Method, "/{bucket}", "/{bucket}/*", func(r *http.Request) (string, string) {
			return chi.URLParam(r, "bucket"), chi.URLParam(r, "*")
		})
		return router
	},
	"chi 4": func(all routes) http.Handler {
		router := chi4.NewRouter()
		all.register(router.Method, "/{bucket}", "/{bucket}/*", func(r *http.Request) (string, string) {
			return chi4.URLParam(r, "bucket"), chi4.URLParam(r, "*")
		})
		return router
	},
	"gorilla": func(all routes) http.Handler {
		router := mux.NewRouter()
		add := func(method, path string, h http.Handler) { router.Handle(path, h).Methods(method) }
		all.register(add, "/{bucket}", "/{bucket}/{key:.+}", func(r *http.Request) (string, string) {
			return mux.Vars(r)["bucket"], mux.Vars(r)["key"]
		})
		return router
	},
	"goji": func(all routes) http.Handler { return all.registerAtGoji(goji.NewMux()) },
}

func (all routes) registerAtGoji(router *goji.Mux) http.Handler {
	add := func(method, path string, h http.Handler) { router.Handle(pat.NewWithMethods(path, method), h) }
	all.register(add, "/:bucket", "/:bucket/*", func(r *http.Request) (string, string) {
		return pat.Param(r, "bucket"), strings.TrimPrefix(pattern.Path(r.Context()), "/")
	})
	return router
}

func (all routes) register(add func(method, path string, h http.Handler), bucketPath, objectPath string, locate func(*http.Request) (bucket, key string)) {
	for path, operations := range map[string]map[string]operation{bucketPath: all.buckets, objectPath: all.objects} {
		for method, serve := range operations {
			add(method, path, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				bucket, key := locate(r)
				serve(w, r, bucket, key)
			}))
		}
	}
}
