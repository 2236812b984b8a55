// Command doorward-kubernetes is the Kubernetes controller for a store. The Helm chart starts it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"k8s.io/client-go/rest"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/internal/logwriter"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/internal/version"
	"github.com/doorward/doorward/kubernetes"
	"github.com/doorward/doorward/kubernetes/identities"
)

func main() {
	if len(os.Args) == 2 && os.Args[1] == "--version" {
		fmt.Println(version.String())
		return
	}
	out := logwriter.New("standard error", os.Stderr, logwriter.JSON)
	defer out.Flush()
	log := slog.New(slog.NewJSONHandler(out, nil))
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	defer service.IgnoreHangup(log, "")()
	if err := run(ctx, os.Args[1:], log); err != nil && ctx.Err() == nil {
		log.Error("ended", "error", err)
		out.Flush()
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, log *slog.Logger) error {
	keys := &kubernetes.Keys{Members: map[string]pki.Role{}, Log: log}
	flags := flag.NewFlagSet("doorward-kubernetes", flag.ContinueOnError)
	namespace := flags.String("namespace", "", "`NAMESPACE` of the store")
	flags.StringVar(&keys.Name, "release", "", "`NAME` of the Helm release, the prefix of the store's Secret names")
	flags.Func("node", "`NAME` of a certificate for nodes; may be repeated", member(keys, pki.Node))
	flags.Func("sidecar", "`NAME` of a sidecar or gateway that needs a certificate; may be repeated", member(keys, pki.Sidecar))
	flags.Func("host", "`NAME` under which clients reach the nodes; may be repeated", appendTo(&keys.Hosts))
	flags.Func("random", "`NAME` of a Secret that gets a random root-secret; may be repeated", appendTo(&keys.Random))
	accounts := map[string]string{}
	flags.Func("account", "`NAMESPACE=SECRET`: synchronize the resources of the namespace to the account whose access key is in the Secret; may be repeated", func(text string) error {
		name, secret, ok := strings.Cut(text, "=")
		accounts[name] = secret
		if !ok || name == "" || secret == "" {
			return errors.New("want NAMESPACE=SECRET")
		}
		return nil
	})
	store := client.Config{Timeout: time.Minute, UserAgent: "doorward-kubernetes"}
	flags.StringVar(&store.Endpoint, "endpoint", "", "`URL` of the store's API")
	flags.StringVar(&store.CABundle, "ca-bundle", "", "`FILE` of CA certificates to trust for the store's API")
	s3 := flags.String("s3-url", "", "`URL` of the S3 endpoint, for the Secrets of access keys")
	region := flags.String("region", "us-east-1", "`REGION` of the S3 endpoint")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if *namespace == "" || keys.Name == "" || flags.NArg() > 0 {
		return errors.New("usage: doorward-kubernetes --namespace NAMESPACE --release NAME [flags]")
	}
	config, err := rest.InClusterConfig()
	if err != nil {
		return fmt.Errorf("this program must run in a pod with a service account: %w", err)
	}
	api, err := kubernetes.NewClient(*config)
	if err != nil {
		return err
	}
	keys.Secrets = kubernetes.Secrets(api, *namespace)
	var parts sync.WaitGroup
	defer parts.Wait()
	for name, secret := range accounts {
		n := &identities.Namespace{Name: name, API: api, Store: store, Account: identities.Account{Secrets: keys.Secrets, Name: secret}, Region: *region, S3: *s3, Log: log}
		parts.Go(func() { _ = n.Run(ctx) }) // returns when ctx is done
	}
	return kubernetes.Repeat(ctx, time.Hour, func() error { return keys.Keep(ctx, time.Now()) }, log)
}

func member(keys *kubernetes.Keys, role pki.Role) func(string) error {
	return func(name string) error {
		keys.Members[name] = role
		return nil
	}
}

func appendTo(list *[]string) func(string) error {
	return func(text string) error {
		if strings.TrimSpace(text) == "" {
			return errors.New("it is empty")
		}
		*list = append(*list, text)
		return nil
	}
}
