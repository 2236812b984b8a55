// Command shapes compares the machine-readable output of a released build with that of the current build: the OpenAPI document, and
// the JSON output, log lines and metrics of one scenario. It fails if a field is removed, or changes its type or format,
// unless the file ACCEPTED has the line that reports it.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 6 {
		log.Fatal("usage: shapes RELEASED-PROGRAM RELEASED-OPENAPI PROGRAM OPENAPI ACCEPTED")
	}
	names, err := listCommands(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	released, now := shapes{}, shapes{}
	ofReleased := make(chan error) // the scenarios mostly wait, so they run at the same time
	go func() { ofReleased <- errors.Join(released.addOpenAPI(os.Args[2]), released.addScenario(os.Args[1])) }()
	if err := errors.Join(now.addOpenAPI(os.Args[4]), now.addScenario(os.Args[3]), <-ofReleased); err != nil {
		log.Fatal(err)
	}
	if unlisted := findUnlisted(names, listedLines(commands), listedLines(omitted)); len(unlisted) > 0 {
		log.Fatal(strings.Join(unlisted, "\n"))
	}
	accepted, err := os.ReadFile(os.Args[5])
	if err != nil {
		log.Fatal(err)
	}
	isAccepted := func(line string) bool { return slices.Contains(listedLines(string(accepted)), line) }
	if broken := slices.DeleteFunc(compare(released, now), isAccepted); len(broken) > 0 {
		log.Fatalf("%s\nshapes: programs that read the released output would fail", strings.Join(broken, "\n"))
	}
	fmt.Printf("shapes: %d fields are as released; the release has %d commands\n", len(released), len(names))
}
