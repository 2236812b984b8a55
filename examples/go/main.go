// Command go is an S3 server that stores objects as files, with Doorward's IAM and STS. It has no multipart uploads or copies.
//
//	go DIRECTORY ADDRESS STORE_URL SIDECAR_SOCKET
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net"
	"net/http"
	"os"
	"path"
	"strings"
	"syscall"

	"github.com/doorward/doorward/middleware"
)

func main() {
	if len(os.Args) != 5 {
		log.Fatal("want the arguments DIRECTORY ADDRESS STORE_URL SIDECAR_SOCKET")
	}
	root, err := os.OpenRoot(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	listener, err := net.Listen("tcp", os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	s3 := &http.Server{Handler: server{root}}
	log.Fatal(middleware.Serve(context.Background(), s3, listener, middleware.Config{Store: os.Args[3], Socket: os.Args[4]}))
}

type server struct{ root *os.Root }

func (s server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, query := strings.TrimPrefix(r.URL.Path, "/"), r.URL.Query()
	bucket, key, _ := strings.Cut(name, "/")
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	var err error
	switch {
	case key == "" && r.Method == http.MethodGet && !query.Has("uploads") && !query.Has("versions"):
		err = s.list(w, bucket, query.Get("prefix"), query.Get("delimiter"))
	case query.Has("uploadId") || query.Has("tagging") || r.Header.Get("X-Amz-Copy-Source") != "":
		err = errors.ErrUnsupported
	case key == "" && r.Method == http.MethodHead:
		_, err = s.root.Stat(bucket)
	case key == "" && r.Method == http.MethodPut:
		err = s.root.MkdirAll(bucket, 0o755)
	case key != "" && isRead:
		err = s.download(w, r, name)
	case key != "" && r.Method == http.MethodPut:
		err = s.upload(r, name)
	case key != "" && r.Method == http.MethodDelete:
		err = s.delete(w, name)
	default:
		err = errors.ErrUnsupported
	}
	if err != nil {
		writeError(w, err)
	}
}

// upload replaces the file only after the whole body, because the middleware reports a wrong checksum with the last read.
func (s server) upload(r *http.Request, name string) error {
	draft := ".upload-" + rand.Text() // no bucket has such a name
	file, err := s.root.Create(draft)
	if err != nil {
		return err
	}
	defer s.root.Remove(draft)
	defer file.Close()
	if _, err := io.Copy(file, r.Body); err != nil {
		return err
	}
	if caller, _ := middleware.CallerFrom(r.Context()); caller.POSIX != nil { // needs root
		if err := file.Chown(int(caller.POSIX.UID), int(caller.POSIX.GID)); err != nil {
			return err
		}
	}
	if err := file.Sync(); err != nil {
		return err
	}
	if err := s.root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	return s.root.Rename(draft, name)
}

func (s server) download(w http.ResponseWriter, r *http.Request, name string) error {
	file, err := s.root.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || info.IsDir() {
		return fs.ErrNotExist
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	http.ServeContent(w, r, "", info.ModTime(), file)
	return nil
}

func (s server) delete(w http.ResponseWriter, name string) error {
	if info, err := s.root.Stat(name); err == nil && !info.IsDir() {
		if err := s.root.Remove(name); err != nil {
			return err
		}
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func writeError(w http.ResponseWriter, err error) {
	status, code := http.StatusInternalServerError, "InternalError"
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		status, code = http.StatusNotFound, "NoSuchKey"
	case errors.Is(err, errors.ErrUnsupported):
		status, code = http.StatusNotImplemented, "NotImplemented"
	default:
		log.Print(err)
	}
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, http.StatusText(status))
}
