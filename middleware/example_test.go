package middleware_test

import (
	"context"
	"log"
	"net/http"

	"github.com/doorward/doorward/middleware"
)

var s3 http.Handler // your S3 server

func Example() {
	ctx := context.Background()
	handler, err := middleware.New(ctx, s3, middleware.Config{Store: "https://store-1:8470"})
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.ListenAndServe(":9000", handler))
}

func Example_otherRoutes() {
	handler, err := middleware.New(context.Background(), s3, middleware.Config{Store: "https://store-1:8470"})
	if err != nil {
		log.Fatal(err)
	}
	site := http.NewServeMux()
	site.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	site.Handle("/", handler)
	log.Fatal(http.ListenAndServe(":9000", site))
}
