package matrix

import (
	"context"
	"fmt"

	"github.com/doorward/doorward/iam"
)

// Grow multiplies the initial number of users and buckets by times.
func (w *World) Grow(ctx context.Context, times int) error {
	for _, account := range accounts {
		for n := 4; n < 4*times; n++ {
			w.user(account, n)
		}
		for n := 2; n < 2*times; n++ {
			b := &iam.Bucket{Name: fmt.Sprintf("b%d-%s", n, account), Account: account}
			if w.chance(70) {
				b.Policy = w.document(`"Principal":` + w.principal() + `,`)
			}
			w.Store.Write(iam.Change{Bucket: b})
			w.buckets = append(w.buckets, b.Name)
		}
	}
	return w.Sidecar.Wait(ctx, w.Store.View().Index())
}
