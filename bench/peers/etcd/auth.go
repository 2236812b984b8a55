package etcd

import (
	"context"
	"crypto/rand"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// The users. etcd requires a root user.
const root, writer = "root", "writer"

// enableAuthentication adds a writer whose role can write only the keys of the doors. etcd then checks a token and that permission
// for each put.
func (c *Cluster) enableAuthentication(ctx context.Context, leader string) error {
	admin, err := c.connect(leader, root)
	if err != nil {
		return err
	}
	defer admin.Close()
	password := rand.Text()
	for _, name := range []string{root, writer} {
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
	c.password = password
	return nil
}

// connect signs in as a user, if authentication has been enabled.
func (c *Cluster) connect(address, user string) (*clientv3.Client, error) {
	config := clientv3.Config{Endpoints: []string{address}, DialTimeout: 5 * time.Second}
	if c.password != "" {
		config.Username, config.Password = user, c.password
	}
	return clientv3.New(config)
}
