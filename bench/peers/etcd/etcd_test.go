package etcd

import (
	"errors"
	"os/exec"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func TestAWriteIsAcknowledged(t *testing.T) {
	program, err := exec.LookPath("etcd")
	if err != nil {
		t.Skip("etcd is not installed: install Debian's etcd-server")
	}
	c, err := Start(t.Context(), program, t.TempDir(), 2)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ask := c.Door(t.Context()).Ask
	for worker := range 4 {
		if err := ask(worker, 0); err != nil {
			t.Fatal(err)
		}
	}
	answer, err := c.clients[0].Get(t.Context(), "bench-", clientv3.WithPrefix())
	if err != nil || answer.Count != 4 {
		t.Fatalf("%d keys of 4 are there, %v", answer.Count, err)
	}
	if c.Version == "" {
		t.Error("no version")
	}
	before, err := c.leader(t.Context(), c.addresses[:])
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.KillLeader(t.Context()); err != nil {
		t.Fatal(err)
	}
	if after, err := c.leader(t.Context(), c.addresses[:]); err != nil || after == before {
		t.Errorf("the leader was %s, and after its kill is %s: %v", before, after, err)
	}
}

func TestWithAuthenticationOnlyTheDoorsCanWrite(t *testing.T) {
	program, err := exec.LookPath("etcd")
	if err != nil {
		t.Skip("etcd is not installed: install Debian's etcd-server")
	}
	ctx := t.Context()
	c, err := Start(ctx, program, t.TempDir(), 1)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := errors.Join(c.Door(ctx).Ask(0, 0), c.FollowerDoor(ctx).Ask(0, 0)); err != nil {
		t.Error(err)
	}
	if _, err := c.clients[0].Put(ctx, "other", ""); err == nil {
		t.Error("the writer can write any key")
	}
	anonymous, err := new(Cluster).connect(c.addresses[0], "")
	if err != nil {
		t.Fatal(err)
	}
	defer anonymous.Close()
	if _, err := anonymous.Put(ctx, keyPrefix, ""); err == nil {
		t.Error("a client without a user can write")
	}
}
