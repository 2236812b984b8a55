package client

import (
	"context"

	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// What follows only repeats rows of package v1, for e2e/fleet. Other code calls [Get], [Do] and [Change].

type (
	AccountChange = v1.AccountChange
	Sidecar       = v1.Sidecar
	UserChange    struct{ Status iam.Status }
)

func (c *Client) DescribeCluster(ctx context.Context) (v1.ClusterStatus, error) {
	return Get(ctx, c, v1.DescribeCluster)
}

func (c *Client) TransferLeadership(ctx context.Context, id string) error {
	_, err := Change(ctx, c, v1.TransferLeadership, v1.Successor{To: id})
	return err
}

func (c *Client) Sidecars(ctx context.Context) (sidecars []Sidecar, silent []string, err error) {
	answer, err := Get(ctx, c, v1.ListSidecars)
	return answer.Sidecars, answer.SilentNodes, err
}

func (c *Client) CreateAccount(ctx context.Context, wanted AccountChange) (v1.NewAccount, error) {
	made, _, err := Do(ctx, c, v1.CreateAccount, wanted)
	return made, err
}

func (c *Client) UpdateAccount(ctx context.Context, name string, to AccountChange) (Meta, error) {
	return Change(ctx, c, v1.UpdateAccount, to, v1.AccountName.Is(name))
}

func (c *Client) DeleteAccount(ctx context.Context, name string, cascade bool) (v1.DeletedAccount, Meta, error) {
	return Do(ctx, c, v1.DeleteAccount, v1.None{}, v1.AccountName.Is(name), v1.Cascade.Is(cascade))
}

func (c *Client) UpdateUser(ctx context.Context, name string, to UserChange) (Meta, error) {
	return Change(ctx, c, v1.UpdateUser, v1.UserChange{Status: to.Status.String()}, v1.UserName.Is(name))
}

func (c *Client) LimitUser(ctx context.Context, name string, limits portable.Limits) (Meta, error) {
	return Change(ctx, c, v1.LimitUser, limits, v1.UserName.Is(name))
}

func (c *Client) DeleteUser(ctx context.Context, name string, cascade bool) (Meta, error) {
	return Change(ctx, c, v1.DeleteUser, v1.None{}, v1.UserName.Is(name), v1.Cascade.Is(cascade))
}

func (c *Client) EndSharedBuckets(ctx context.Context) (Meta, error) {
	return Change(ctx, c, v1.EndSharedBuckets, v1.None{})
}
