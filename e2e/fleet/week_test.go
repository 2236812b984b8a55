package fleet

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/tier"
)

// The backup is encrypted for a key, because a passphrase takes a second of CPU time.
const (
	weekRecipient = "age1dymekjkj55tsprcs69sgrfdfl6efvwcuqp5ylzhsnae3nulv9fgqcm5mj8"
	weekIdentity  = "AGE-SECRET-KEY-1JHG77P02RLJ8U9MRL6R60WPNXQCA36MNQN2X7W9HXLVZJYWJEFQQNQ85CT"
	weekPassword  = "Correct-Horse-1"
)

// week is a store of three nodes, a fourth host, and gateways that list all four.
type week struct {
	t       *testing.T
	random  *rand.Rand
	dir     string
	root    []string // the environment of the root user
	backend string

	members  []*machine
	spare    *machine
	gateways []*machine
	revoked  []string
}

// machine is the host of a node or gateway. A gateway serves S3 at peer.
type machine struct {
	name, api, peer string
	process         *process.Process
}

// TestAnOperatorsBadWeek plays every step once, in an order that depends on RAPID_SEED, and revokes a user after each.
func TestAnOperatorsBadWeek(t *testing.T) {
	tier.Long(t, tier.Fleet)
	t.Parallel()
	seed, _ := strconv.ParseUint(os.Getenv("RAPID_SEED"), 10, 64)
	seed = cmp.Or(seed, rand.Uint64())
	t.Logf("RAPID_SEED=%d", seed)
	w := &week{t: t, random: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir()}
	t.Cleanup(func() {
		if t.Failed() {
			showLogs(t, w.dir)
		}
	})
	steps := []func(){w.replaceNode, w.runDrill, w.restoreBackup, w.takeOver, w.bootRetiredHost, w.joinGateway, w.restartGateways}
	w.random.Shuffle(len(steps), reflect.Swapper(steps))
	w.setUp(len(steps))
	for i, step := range steps {
		t.Log(filepath.Ext(runtime.FuncForPC(reflect.ValueOf(step).Pointer()).Name()))
		step()
		w.checkRevocation(fmt.Sprint("leaver", i))
		w.checkStatus()
	}
}

// checkRevocation disables a user. Every gateway that allows a revoked user must be named.
func (w *week) checkRevocation(user string) {
	w.t.Helper()
	response := w.eventually("user", "update", user, "--disable")
	w.revoked = append(w.revoked, user)
	for _, g := range w.gateways {
		isLeaking := func() bool {
			return slices.ContainsFunc(w.revoked, func(user string) bool { return w.serves(g, user) })
		}
		if !isLeaking() {
			continue
		}
		until(w.t, func() error {
			status, _ := w.doorward("status")
			if strings.Contains(response, g.name) && !isLeaking() || slices.ContainsFunc(strings.Split(status, "\n"), func(line string) bool {
				return strings.Contains(line, g.name) && !strings.HasPrefix(line, "ok") && !strings.Contains(line, "S3 server")
			}) {
				return nil
			}
			return fmt.Errorf("%s allowed a revoked user, and is not named:\n%s%s", g.name, response, status)
		})
	}
}

// checkStatus waits until the status succeeds, and then S3 must work.
func (w *week) checkStatus() {
	w.t.Helper()
	status := w.eventually("status")
	if !slices.ContainsFunc(w.gateways, func(g *machine) bool { return w.serves(g, "worker") }) {
		w.t.Fatalf("no gateway serves, and the status succeeds:\n%s", status)
	}
}

func (w *week) replaceNode() {
	i := 1 + w.random.IntN(2)
	retired := w.members[i]
	w.stop(retired, w.spare)
	w.eventually("cluster", "remove", retired.peer)
	w.members[i], w.spare = w.spare, retired
	w.join(w.members[i])
}

func (w *week) runDrill() {
	w.stop(w.spare)
	drill := process.KeepLast(append(w.settings(w.spare), "--data", w.path("drill")), "--data")
	w.must(w.doorward(append([]string{"backup", "restore", w.path("backup.age"), "--identity-file", w.path("identity"), "--drill"}, drill...)...))
	w.start(w.spare, nil, append([]string{"server"}, drill...)...)
	w.restartGateways()
}

func (w *week) restoreBackup() {
	w.stop(append(w.members, w.spare)...)
	first, old := w.members[0], w.path("before-the-restore")
	w.must("", os.Rename(w.path(first.name), old))
	w.must(w.doorward(append([]string{"backup", "restore", w.path("backup.age"), "--identity-file", w.path("identity")}, w.settings(first)...)...))
	w.startNode(first)
	lost := w.eventually("cluster", "lost-changes", old)
	for _, user := range w.revoked {
		if strings.Contains(lost, user) { // checkRevocation finds any that the list lacks
			w.eventually("user", "update", user, "--disable")
		}
	}
	w.join(w.members[1:]...)
	w.eventually("cluster", "finish-recovery")
}

func (w *week) takeOver() {
	w.eventually("cluster", "wait", "--voters", "3")
	w.random.Shuffle(len(w.members), reflect.Swapper(w.members))
	lost := w.members[1:]
	w.stop(lost...)
	w.eventually(append([]string{"cluster", "takeover", "--yes"}, w.settings(w.members[0])...)...)
	for _, m := range lost {
		w.startNode(m)
	}
	w.eventually(append([]string{"cluster", "rejoin", "--yes"}, w.settings(lost[0])...)...)
	w.promote(lost...)
}

func (w *week) bootRetiredHost() {
	if _, err := os.Stat(w.path(w.spare.name)); err != nil {
		w.replaceNode()
	}
	w.stop(w.spare)
	w.launch(w.spare, nil, append([]string{"server"}, w.settings(w.spare)...)...) // it may stop at once
	w.restartGateways()
}

func (w *week) joinGateway() {
	g := w.newMachine(fmt.Sprint("s3-", len(w.gateways)))
	w.gateways = append(w.gateways, g)
	w.startGateway(g, w.token("sidecar"))
	until(w.t, func() error {
		if !w.serves(g, "worker") {
			return errors.New(g.name + " does not serve")
		}
		return nil
	})
}

func (w *week) restartGateways() {
	w.stop(w.gateways...)
	until(w.t, func() error {
		if status, err := w.doorward("status"); err == nil {
			return errors.New("no gateway is running, and the status succeeds:\n" + status)
		}
		return nil
	})
	for _, g := range w.gateways {
		w.startGateway(g)
	}
}

func (w *week) setUp(leavers int) {
	w.must("", errors.Join(os.MkdirAll(w.path("backend/pics"), 0o700), os.Mkdir(w.path("attributes"), 0o700)))
	for name, text := range map[string]string{"identity": weekIdentity, "password": weekPassword, "backend.key": "server:server-secret-1"} {
		w.must("", os.WriteFile(w.path(name), []byte(text), 0o600))
	}
	server := w.newMachine("backend")
	w.backend = "http://" + server.api
	var err error
	server.process, err = process.Start(w.t.Context(), w.path("backend.log"), []string{"ROOT_ACCESS_KEY=server", "ROOT_SECRET_KEY=server-secret-1"},
		binary(w.t, "versitygw"), "--quiet", "--port", server.api, "posix", "--sidecar", w.path("attributes"), w.path("backend"))
	w.must("", err)

	w.members, w.spare = []*machine{w.newMachine("node0"), w.newMachine("node1"), w.newMachine("node2")}, w.newMachine("node3")
	w.start(w.members[0], nil, append([]string{"server", "--init", w.path("root.json")}, w.settings(w.members[0])...)...)
	var key map[string]string
	text, err := os.ReadFile(w.path("root.json"))
	w.must("", errors.Join(err, json.Unmarshal(text, &key)))
	w.root = []string{"AWS_ACCESS_KEY_ID=" + key["access_key_id"], "AWS_SECRET_ACCESS_KEY=" + key["secret_access_key"]}
	w.join(w.members[1:]...)
	users := []string{"worker"}
	for i := range leavers {
		users = append(users, fmt.Sprint("leaver", i))
	}
	for _, user := range users {
		w.must(w.doorward("user", "create", user, "--secret-key-file", w.path("password"), "--policy", "readwrite"))
	}
	w.joinGateway()
	w.must(w.doorward("backup", "save", w.path("backup.age"), "--recipient", weekRecipient))
	w.joinGateway() // which the backup lacks
}

func (w *week) path(name string) string { return filepath.Join(w.dir, name) }

func (w *week) must(output string, err error) string {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
	return output
}

// doorward runs a command as the root user at the first member.
func (w *week) doorward(args ...string) (string, error) {
	cmd := exec.CommandContext(w.t.Context(), binary(w.t, "doorward"), args...)
	cmd.Env = slices.Concat(os.Environ(), w.root, []string{"DOORWARD_ENDPOINT=http://" + w.members[0].api})
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("doorward %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return string(out), err
}

// eventually repeats a command that is rejected until the store has noticed the situation.
func (w *week) eventually(args ...string) (output string) {
	w.t.Helper()
	until(w.t, func() (err error) {
		output, err = w.doorward(args...)
		return err
	})
	return output
}

func (w *week) serves(g *machine, user string) bool {
	_, err := clientOf("http://"+g.peer, user, weekPassword).ListObjectsV2(w.t.Context(), &s3.ListObjectsV2Input{Bucket: aws.String("pics")})
	return err == nil
}

func (w *week) newMachine(name string) *machine {
	free, err := freeport.Addresses(2)
	w.must("", err)
	m := &machine{name: name, api: free[0], peer: free[1]}
	w.t.Cleanup(func() { w.stop(m) })
	return m
}

func (w *week) settings(m *machine) []string {
	return []string{"--data", w.path(m.name), "--encryption-key-file", w.path("encryption.key"), "--listen", m.api, "--peer-listen", m.peer}
}

func (w *week) launch(m *machine, env []string, args ...string) {
	var err error
	m.process, err = process.Start(w.t.Context(), w.path(m.name+".log"), env, binary(w.t, "doorward"), args...)
	w.must("", err)
}

// start is launch, and waits until the process responds.
func (w *week) start(m *machine, env []string, args ...string) {
	w.t.Helper()
	w.launch(m, env, args...)
	w.must("", m.process.Until(w.t.Context(), func() error {
		response, err := http.Get("http://" + m.api + "/livez")
		if err != nil {
			return err
		}
		return response.Body.Close()
	}))
}

func (w *week) startNode(m *machine) {
	w.start(m, nil, append([]string{"server"}, w.settings(m)...)...)
}

func (w *week) startGateway(g *machine, env ...string) {
	peers := []string{w.spare.peer}
	for _, m := range w.members {
		peers = append(peers, m.peer)
	}
	w.start(g, env, "gateway", "--backend", w.backend, "--backend-key-file", w.path("backend.key"), "--listen", g.peer, "--http", g.api,
		"--nodes", strings.Join(peers, ","), "--name", g.name, "--state", w.path(g.name))
}

func (w *week) stop(all ...*machine) {
	for _, m := range all {
		_ = m.process.Stop() // a removed node has stopped with an error
		m.process = nil
	}
}

// token returns a new join token as an environment variable.
func (w *week) token(kind string) string {
	var made struct{ Token string }
	out := w.eventually("cluster", "token", "create", "--kind", kind, "--output", "json")
	w.must("", json.NewDecoder(strings.NewReader(out[strings.Index(out, "{"):])).Decode(&made))
	return "DOORWARD_JOIN_TOKEN=" + made.Token
}

func (w *week) join(all ...*machine) {
	for _, m := range all {
		w.must("", os.RemoveAll(w.path(m.name)))
		w.start(m, []string{w.token("node")}, append([]string{"server", "--join", w.members[0].peer}, w.settings(m)...)...)
	}
	w.promote(all...)
}

// promote saves the ten seconds after which the leader would do the same.
func (w *week) promote(all ...*machine) {
	for _, m := range all {
		w.eventually("cluster", "promote", "--force", m.peer)
	}
	w.eventually("cluster", "wait", "--voters", "3")
}
