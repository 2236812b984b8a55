// Command kubectl implements the kubectl and helm commands that docs/kubernetes.md uses, on a cluster that is simulated with
// Docker. The environment variable PLAY describes the cluster in JSON.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"helm.sh/helm/v4/pkg/strvals"

	"github.com/doorward/doorward/e2e/kubernetes"
)

func main() {
	log.SetFlags(0)
	syscall.Umask(0) // the shell's umask protects keys, but other users must read these files
	cluster := &kubernetes.Cluster{}
	if err := json.Unmarshal([]byte(os.Getenv("PLAY")), cluster); err != nil {
		log.Fatal(err)
	}
	if filepath.Base(os.Args[0]) == "helm" {
		if err := helm(cluster, os.Args[1:]); err != nil {
			log.Fatal("helm: ", err)
		}
		return
	}
	namespace, args := "default", os.Args[1:]
	if len(args) > 2 && args[0] == "-n" {
		namespace, args = args[1], args[2:]
	}
	if err := run(cluster, namespace, args); err != nil {
		log.Fatal("kubectl: ", err)
	}
}

func run(c *kubernetes.Cluster, namespace string, args []string) error {
	command := strings.Join(args, " ")
	last := args[len(args)-1]
	switch {
	case command == "serve-api":
		return c.ServeAPI()
	case strings.HasPrefix(command, "apply -k "):
		return c.Apply(last)
	case strings.HasPrefix(command, "wait --for=jsonpath={.status.phase}=Running pod/"):
		_, err := c.Address(namespace, name(last))
		return err
	case strings.HasPrefix(command, "rollout status "):
		return c.AwaitAll(namespace, name(last))
	case strings.HasPrefix(command, "rollout restart "):
		return c.Restart(namespace, name(last))
	case strings.HasPrefix(command, "create clusterrolebinding issuer-discovery "):
		return nil // the simulated API server serves its public keys to any caller
	case strings.HasPrefix(command, "create job "):
		return c.RunJob(namespace, name(strings.TrimPrefix(args[2], "--from=")), last)
	case strings.HasPrefix(command, "get secret ") && strings.HasPrefix(last, "go-template={{.data.credentials "):
		text, err := os.ReadFile(filepath.Join(c.Dir, namespace, "Secret", args[2], "credentials"))
		fmt.Print(string(text))
		return err
	case strings.HasPrefix(command, "get secret ") && strings.HasPrefix(last, `go-template={{index .data "ca.crt" `):
		text, err := os.ReadFile(filepath.Join(c.Dir, namespace, "Secret", args[2], "ca.crt"))
		fmt.Print(string(text))
		return err
	case args[0] == "exec":
		run := exec.Command("docker", append([]string{"exec", c.Container(namespace, args[1])}, args[3:]...)...)
		run.Stdout, run.Stderr = os.Stdout, os.Stderr
		return run.Run()
	case args[0] == "logs":
		run := exec.Command("docker", "logs", c.Container(namespace, last))
		run.Stdout, run.Stderr = os.Stdout, os.Stdout
		return run.Run()
	case args[0] == "port-forward":
		return forward(c, namespace, name(args[1]), last)
	}
	return fmt.Errorf("%q is not played", command)
}

// helm simulates `helm install RELEASE CHART --namespace NAMESPACE` with `--set NAME=VALUE`, and `helm upgrade` with the same
// arguments.
func helm(c *kubernetes.Cluster, args []string) error {
	flags := flag.NewFlagSet("helm", flag.ContinueOnError)
	namespace := flags.String("namespace", "default", "")
	flags.Bool("create-namespace", false, "")
	set := map[string]any{}
	flags.Func("set", "", func(text string) error { return strvals.ParseInto(text, set) })
	if len(args) < 3 || args[0] != "install" && args[0] != "upgrade" {
		return fmt.Errorf("%q is not played", args)
	}
	if err := flags.Parse(args[3:]); err != nil {
		return err
	}
	return c.Install(args[1], args[2], *namespace, set)
}

func name(object string) string {
	_, name, _ := strings.Cut(object, "/")
	return name
}

// forward forwards connections from a local port to a service; ports is LOCAL:REMOTE. It selects a pod for each connection,
// whereas the real kubectl stays with one pod.
func forward(c *kubernetes.Cluster, namespace, service, ports string) error {
	local, remote, _ := strings.Cut(ports, ":")
	listener, err := net.Listen("tcp", "127.0.0.1:"+local)
	if err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go func() { // returns when either side closes
			defer conn.Close()
			far, err := c.Dial(namespace, service, remote)
			if err != nil {
				log.Print(err)
				return
			}
			defer far.Close()
			done := make(chan error, 2)
			go func() { _, err := io.Copy(far, conn); done <- err }()
			go func() { _, err := io.Copy(conn, far); done <- err }()
			<-done
		}()
	}
}
