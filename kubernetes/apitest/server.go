// Package apitest is an in-memory Kubernetes API server for tests. It creates, reads, lists, watches, updates and deletes
// objects of every kind, without authorization.
package apitest

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Object is a Kubernetes object as decoded JSON.
type Object = map[string]any

// Server is the API server. The zero value is ready to use.
type Server struct {
	// Changed, if set, is called with each object that was created or updated.
	Changed func(resource, namespace, name string, o Object)

	mu      sync.Mutex
	objects map[string]Object // by path
	version int
	events  []event
	news    chan struct{} // closed with the next event
}

type event struct {
	version          int
	collection, kind string
	object           Object
}

// place is the parsed path of a request.
type place struct{ prefix, namespace, resource, name, part string }

func parse(path string) (p place, ok bool) {
	parts := strings.Split(strings.Trim(path, "/"), "/")
	head := 2 // api/v1
	if parts[0] == "apis" {
		head = 3
	}
	if len(parts) <= head {
		return p, false
	}
	p.prefix, parts = strings.Join(parts[:head], "/"), parts[head:]
	if parts[0] == "namespaces" && len(parts) > 2 {
		p.namespace, parts = parts[1], parts[2:]
	}
	p.resource = parts[0]
	if len(parts) > 1 {
		p.name = parts[1]
	}
	if len(parts) > 2 {
		p.part = parts[2]
	}
	return p, len(parts) < 4
}

func (p place) key() string {
	return strings.Join([]string{p.prefix, p.resource, p.namespace, p.name}, "/")
}

// holds reports whether the object with the given key is in this collection.
func (p place) holds(key string) bool {
	if p.namespace == "" {
		return strings.HasPrefix(key, p.prefix+"/"+p.resource+"/")
	}
	return strings.HasPrefix(key, p.prefix+"/"+p.resource+"/"+p.namespace+"/")
}

// ServeHTTP serves a client such as k8s.io/client-go/dynamic.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p, ok := parse(r.URL.Path)
	if !ok {
		refuse(w, http.StatusNotFound, "NotFound", r.URL.Path)
		return
	}
	if r.Method == http.MethodGet && r.URL.Query().Get("watch") == "true" {
		s.watch(w, r, p)
		return
	}
	var given Object
	if r.Method == http.MethodPost || r.Method == http.MethodPut {
		if err := json.NewDecoder(r.Body).Decode(&given); err != nil {
			refuse(w, http.StatusBadRequest, "BadRequest", err.Error())
			return
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.objects == nil {
		s.objects, s.news = map[string]Object{}, make(chan struct{})
	}
	there := s.objects[p.key()]
	switch {
	case r.Method == http.MethodGet && p.name == "":
		s.list(w, p)
	case r.Method == http.MethodPost:
		p.name, _ = meta(given)["name"].(string)
		if s.objects[p.key()] != nil {
			refuse(w, http.StatusConflict, "AlreadyExists", p.name)
			return
		}
		m := meta(given)
		m["uid"], m["namespace"], m["generation"] = rand.Text(), p.namespace, 1
		m["creationTimestamp"] = time.Now().UTC().Format(time.RFC3339)
		s.put(p, "ADDED", given)
		answer(w, http.StatusCreated, given)
	case there == nil:
		refuse(w, http.StatusNotFound, "NotFound", p.name)
	case r.Method == http.MethodGet:
		answer(w, http.StatusOK, there)
	case r.Method == http.MethodPut:
		if v := meta(given)["resourceVersion"]; v != nil && v != meta(there)["resourceVersion"] {
			refuse(w, http.StatusConflict, "Conflict", p.name)
			return
		}
		given = merge(p.part, there, given)
		s.put(p, "MODIFIED", given)
		if finalizers, _ := meta(given)["finalizers"].([]any); meta(given)["deletionTimestamp"] != nil && len(finalizers) == 0 {
			s.remove(p, given)
		}
		answer(w, http.StatusOK, given)
	case r.Method == http.MethodDelete:
		if finalizers, _ := meta(there)["finalizers"].([]any); len(finalizers) > 0 {
			marked := merge("", there, there)
			meta(marked)["deletionTimestamp"] = time.Now().UTC().Format(time.RFC3339)
			s.put(p, "MODIFIED", marked)
		} else {
			s.remove(p, there)
		}
		answer(w, http.StatusOK, there)
	default:
		refuse(w, http.StatusMethodNotAllowed, "MethodNotAllowed", r.Method)
	}
}

// merge returns the object to store after an update of either its status or its other fields.
func merge(part string, there, given Object) Object {
	text, _ := json.Marshal(there)
	var kept Object
	_ = json.Unmarshal(text, &kept)
	if part == "status" {
		kept["status"] = given["status"]
		return kept
	}
	text, _ = json.Marshal(given)
	var next Object
	_ = json.Unmarshal(text, &next)
	for _, own := range []string{"uid", "namespace", "creationTimestamp", "deletionTimestamp"} {
		if meta(kept)[own] != nil {
			meta(next)[own] = meta(kept)[own]
		}
	}
	if kept["status"] != nil {
		next["status"] = kept["status"]
	}
	return next
}

func meta(o Object) Object {
	m, _ := o["metadata"].(map[string]any)
	if m == nil {
		m = Object{}
		o["metadata"] = m
	}
	return m
}

func (s *Server) put(p place, kind string, o Object) {
	s.tell(p, kind, o)
	s.objects[p.key()] = o
	if s.Changed != nil {
		s.Changed(p.resource, p.namespace, p.name, o)
	}
}

func (s *Server) remove(p place, o Object) {
	delete(s.objects, p.key())
	s.tell(p, "DELETED", merge("", o, o))
}

func (s *Server) tell(p place, kind string, o Object) {
	s.version++
	meta(o)["resourceVersion"] = strconv.Itoa(s.version)
	s.events = append(s.events, event{s.version, p.key(), kind, merge("", o, o)})
	close(s.news)
	s.news = make(chan struct{})
}

func (s *Server) list(w http.ResponseWriter, p place) {
	var keys []string
	for key := range s.objects {
		if p.holds(key) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	items := make([]Object, len(keys))
	for i, key := range keys {
		items[i] = s.objects[key]
	}
	answer(w, http.StatusOK, Object{"kind": "List", "apiVersion": "v1", "metadata": Object{"resourceVersion": strconv.Itoa(s.version)}, "items": items})
}

// watch streams the events after a version, until the client disconnects.
func (s *Server) watch(w http.ResponseWriter, r *http.Request, p place) {
	after, _ := strconv.Atoi(r.URL.Query().Get("resourceVersion"))
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusOK)
	for {
		s.mu.Lock()
		if s.objects == nil {
			s.objects, s.news = map[string]Object{}, make(chan struct{})
		}
		news := s.news
		for _, e := range s.events {
			if e.version > after && p.holds(e.collection) {
				_ = json.NewEncoder(w).Encode(Object{"type": e.kind, "object": e.object})
			}
		}
		after = s.version
		s.mu.Unlock()
		w.(http.Flusher).Flush()
		select {
		case <-news:
		case <-r.Context().Done():
			return
		}
	}
}

func refuse(w http.ResponseWriter, code int, reason, message string) {
	answer(w, code, Object{"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": reason, "code": code, "message": message})
}

func answer(w http.ResponseWriter, code int, o Object) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(o)
}
