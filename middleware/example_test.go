package middleware_test

import (
	"context"
	"log"
	"net"
	"net/http"

	"github.com/doorward/doorward/middleware"
)

var (
	ctx      context.Context
	s3       http.Handler // your S3 server
	listener net.Listener
)

func Example() {
	listener, err := net.Listen("tcp", ":9000")
	if err != nil {
		log.Fatal(err)
	}
	err = middleware.Serve(ctx, &http.Server{Handler: s3}, listener, middleware.Config{Store: "https://store-1:8470"})
	if err != nil {
		log.Fatal(err)
	}
}

func Example_otherRoutes() {
	public := http.NewServeMux()
	public.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	config := middleware.Config{Store: "https://store-1:8470", Public: public}
	log.Fatal(middleware.Serve(ctx, &http.Server{Handler: s3}, listener, config))
}
