// Command importer fails if the packages for S3 servers register a route or a flag.
package main

import (
	"flag"
	"log"
	"net/http"
	"reflect"

	_ "github.com/doorward/doorward/embed"
	_ "github.com/doorward/doorward/middleware"
)

func main() {
	if !reflect.DeepEqual(http.DefaultServeMux, http.NewServeMux()) {
		log.Fatal("http.DefaultServeMux has a route")
	}
	flag.VisitAll(func(f *flag.Flag) { log.Fatalf("the flag %s is registered", f.Name) })
}
