package etcd

import (
	"context"
	"crypto/rand"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Authenticate enables authentication, and reconnects as a user whose role can write only the keys of the doors. etcd then checks a
// token and that permission for each put.
func (c *Cluster) Authenticate(ctx context.Context) error {
	const writer = "writer"
	admin, password := c.clients[0], rand.Text()
	for _, name := range []string{"root", writer} { // etcd requires a root user
		if _, err := admin.RoleAdd(ctx, name); err != nil {
			return err
		}
		if _, err := admin.UserAdd(ctx, name, password); err != nil {
			return err
		}
		if _, err := admin.UserGrantRole(ctx, name, name); err != nil {
			return err
		}
	}
	end, access := clientv3.GetPrefixRangeEnd(keyPrefix), clientv3.PermissionType(clientv3.PermReadWrite)
	if _, err := admin.RoleGrantPermission(ctx, writer, keyPrefix, end, access); err != nil {
		return err
	}
	if _, err := admin.AuthEnable(ctx); err != nil {
		return err
	}
	c.name = Authenticated
	for i := range c.clients {
		if err := signIn(&c.clients[i], writer, password); err != nil {
			return err
		}
	}
	return signIn(&c.follower, writer, password)
}

// signIn replaces a client with one of a user.
func signIn(client **clientv3.Client, user, password string) error {
	anonymous := *client
	signed, err := clientv3.New(clientv3.Config{Endpoints: anonymous.Endpoints(), DialTimeout: 5 * time.Second, Username: user, Password: password})
	if err != nil {
		return err
	}
	*client = signed
	return anonymous.Close()
}
