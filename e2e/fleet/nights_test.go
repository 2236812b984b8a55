package fleet

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/e2e/stage"
)

// nights are what befell an operator's store, one after the other on the same machines.
type nights struct {
	*stage.Fleet
	t   *testing.T
	dir string

	tenant tenant
}

// TestNights plays old copies of disks, a recovery, a restore, a takeover and an outage with the commands of
// docs/recovery.md. What the status and the alerts say is held against what users can do, with a
// gateway in front and a tenant at work.
func TestNights(t *testing.T) {
	f, dir := open(t)
	n := &nights{Fleet: f, t: t, dir: dir}
	secret := filepath.Join(dir, "secret")
	n.must(os.WriteFile(secret, []byte("Correct-Horse-1"), 0o600))
	for _, name := range []string{"alice", "bob"} {
		n.doorward(0, "user", "create", name, "--secret-key-file", secret, "--policy", "readwrite")
	}
	_, err := client(f, "alice", "Correct-Horse-1").CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String("pics")})
	n.must(err)

	n.startTenant()

	for _, night := range []func(){
		n.storeAwayAfterTheSidecarLoadedItsState, n.oneDiskPutBack, n.allDisksPutBack, n.recoveredBesideTheOthers,
		func() { n.restoredBesideTheOthers(secret) }, n.takenOver,
	} {
		n.tenantWorks()
		night()
	}
	n.tenantWorks()
}

func (n *nights) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *nights) doorward(node int, args ...string) string {
	n.t.Helper()
	out, err := n.Doorward(n.t.Context(), node, args...)
	n.must(err)
	return out
}

func (n *nights) put(who string) string {
	_, err := client(n.Fleet, who, "Correct-Horse-1").PutObject(n.t.Context(), &s3.PutObjectInput{Bucket: aws.String("pics"), Key: aws.String(who), Body: strings.NewReader(who)})
	return code(err)
}

func (n *nights) stop(all ...int) {
	n.t.Helper()
	for _, i := range all {
		n.must(n.StopNode(i))
	}
}

func (n *nights) start(all ...int) {
	n.t.Helper()
	for _, i := range all {
		n.must(n.StartNode(n.t.Context(), i))
	}
}

func (n *nights) data(i int) string { return filepath.Join(n.dir, fmt.Sprint("node", i)) }

// copied keeps a copy of the disks.
func (n *nights) copied(name string) {
	n.t.Helper()
	n.stop(0, 1, 2)
	for i := range 3 {
		n.must(exec.CommandContext(n.t.Context(), "cp", "-a", n.data(i), n.data(i)+name).Run())
	}
	n.start(0, 1, 2)
	n.doorward(0, "cluster", "wait", "--voters", "3")
}

func (n *nights) putBack(i int, name string) {
	n.t.Helper()
	n.must(os.RemoveAll(n.data(i)))
	n.must(exec.CommandContext(n.t.Context(), "cp", "-a", n.data(i)+name, n.data(i)).Run())
}

// revokes takes alice's rights away and gives them back: what is confirmed is true.
func (n *nights) revokes(node int) {
	n.t.Helper()
	until(n.t, func() error {
		out, err := n.Doorward(n.t.Context(), node, "user", "detach", "alice", "readwrite")
		if err == nil && !strings.Contains(out, "applied 1/1") {
			n.doorward(node, "user", "attach", "alice", "readwrite")
			err = errors.New(out)
		}
		return err
	})
	if got := n.put("alice"); got != "AccessDenied" {
		n.t.Errorf("put after a confirmed revocation: %q", got)
	}
	n.doorward(node, "user", "attach", "alice", "readwrite")
	if got := n.put("alice"); got != "" {
		n.t.Errorf("put with the right again: %s", got)
	}
}

// warns waits until the status at a node says something, and checks the alert for it.
func (n *nights) warns(node int, text, alert string) {
	n.t.Helper()
	until(n.t, func() error {
		if out := n.doorward(node, "cluster", "status"); !strings.Contains(out, text) {
			return fmt.Errorf("the status of node %d does not say %q:\n%s", node, text, out)
		}
		return nil
	})
	if !n.fires(alert) {
		n.t.Errorf("%s does not fire", alert)
	}
}

// fires evaluates an alert of the form max(METRIC) > 0.
func (n *nights) fires(alert string) bool {
	n.t.Helper()
	rules, err := os.ReadFile("../../deploy/prometheus/alerts.yml")
	n.must(err)
	rule := regexp.MustCompile(`alert: ` + alert + `\n +expr: max\((\w+)\) > 0\n`).FindSubmatch(rules)
	if rule == nil {
		n.t.Fatalf("%s has another form", alert)
	}
	for i := range 3 {
		answer, err := http.Get(n.API(i) + "/metrics")
		if err != nil {
			continue // a node that is off
		}
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		n.must(err)
		value := regexp.MustCompile(`(?m)^` + string(rule[1]) + ` (.*)$`).FindSubmatch(text)
		if value == nil {
			n.t.Fatalf("node %d has no metric %s", i, rule[1])
		}
		if string(value[1]) != "0" {
			return true
		}
	}
	return false
}

func (n *nights) storeAwayAfterTheSidecarLoadedItsState() {
	n.t.Helper()
	n.must(n.StopSidecar())
	n.must(os.RemoveAll(filepath.Join(n.dir, "sidecar", "snapshot")))
	n.must(n.StartSidecar(n.t.Context()))
	n.stop(0, 1, 2)
	if got := n.put("bob"); got != "" {
		n.t.Errorf("bob, who asks for the first time while the store is away: %s", got)
	}
	n.start(0, 1, 2)
	n.doorward(0, "cluster", "wait", "--voters", "3")
}

func (n *nights) oneDiskPutBack() {
	n.t.Helper()
	n.copied(".night")
	n.doorward(0, "user", "create", "daylight")
	n.stop(2)
	n.putBack(2, ".night")
	n.start(2)
	n.doorward(2, "cluster", "wait", "--voters", "3")
	n.doorward(2, "user", "show", "daylight")
	if n.fires("DoorwardChangesLost") {
		n.t.Error("an alert tells of lost changes, and there are none")
	}
}

func (n *nights) allDisksPutBack() {
	n.t.Helper()
	n.stop(0, 1, 2)
	for i := range 3 {
		n.putBack(i, ".night")
	}
	n.start(0, 1, 2)
	n.doorward(0, "cluster", "wait", "--voters", "3")
	n.revokes(1)
	n.warns(2, "changes are lost", "DoorwardChangesLost")
}

func (n *nights) recoveredBesideTheOthers() {
	n.t.Helper()
	if n.fires("DoorwardTwoStores") {
		n.t.Error("an alert tells of two stores, and there is one")
	}
	n.stop(2)
	if out, err := n.Offline(n.t.Context(), 2, "cluster", "recover"); err == nil || !strings.Contains(out, "a quorum responds") {
		n.t.Fatalf("a node was recovered beside a quorum: %s", out)
	}
	n.stop(0, 1)
	n.offline(2, "cluster", "recover")
	n.start(2, 0, 1)
	for node := range 3 {
		n.warns(node, "restored or recovered", "DoorwardTwoStores")
	}
	for node := range 2 { // what these took would be lost
		if _, err := n.Doorward(n.t.Context(), node, "user", "create", "lost"); err == nil || !strings.Contains(err.Error(), "restored or recovered") {
			n.t.Errorf("node %d of the former store takes changes: %v", node, err)
		}
		if err := says(n.API(node)+"/readyz", "another store has replaced the store of this node. The operator finds"); err != nil { // a tenant reads it too
			n.t.Error(err)
		}
		n.warns(node, "doorward cluster keep", "DoorwardTwoStores")
	}
	n.doorward(2, "user", "create", "kept")
}

func (n *nights) restoredBesideTheOthers(passphrase string) {
	n.t.Helper()
	backup := filepath.Join(n.dir, "store.age")
	var billed int
	until(n.t, func() error {
		if billed, _ = n.countBilled(2); billed == 0 {
			return errors.New("the tenant's usage is not recorded")
		}
		return nil
	})
	n.doorward(2, "backup", "save", backup, "--passphrase-file", passphrase)
	if out := n.doorward(2, "cluster", "status"); !strings.Contains(out, "Last backup: 2") {
		n.t.Errorf("the status does not tell of the backup:\n%s", out)
	}
	n.doorward(2, "user", "create", "later")
	lost := n.tenantWorks()
	n.stop(2)
	n.must(os.Rename(n.data(2), n.data(2)+".old"))
	n.offline(2, "backup", "restore", backup, "--passphrase-file", passphrase)
	n.start(2)
	n.completeChecklist(2, lost, billed)
	n.warns(0, "restored or recovered", "DoorwardTwoStores")

	// What the status asks for ends it.
	n.stop(0, 1)
	for i := range 2 {
		n.must(os.Rename(n.data(i), n.data(i)+".old"))
	}
	n.must(n.Join(n.t.Context(), 2, 0, 1))
	if _, err := n.Doorward(n.t.Context(), 0, "user", "show", "later"); err == nil {
		n.t.Error("a user is there who was created after the backup")
	}
	n.revokes(0)
}

// offline runs a recovery command with a node's settings, and checks that it ends with the checklist.
func (n *nights) offline(node int, args ...string) {
	n.t.Helper()
	var out string
	until(n.t, func() (err error) { // a takeover or rejoin is rejected until the node has noticed the situation
		out, err = n.Offline(n.t.Context(), node, args...)
		return err
	})
	if !strings.Contains(out, "doorward bucket unowned") {
		n.t.Errorf("%s shows no checklist:\n%s", args, out)
	}
}

func (n *nights) takenOver() {
	n.t.Helper()
	n.stop(0, 1)
	n.offline(2, "cluster", "takeover", "--yes")
	n.tenantWorks()
	if billed, _ := n.countBilled(2); billed == 0 {
		n.t.Error("the takeover has lost the tenant's usage")
	}
	n.start(0, 1)
	n.offline(0, "cluster", "rejoin", "--yes")
	n.revokes(0)
}
