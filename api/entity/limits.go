package entity

import (
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// LimitsOf returns the limits in a record of [iam.Limits], nil if there is none.
func LimitsOf(v *state.View, record string) *portable.Limits {
	l, limited := v.Limits(record)
	if !limited {
		return nil
	}
	limits := portable.Limits(l)
	return &limits
}

// LimitsRecord identifies the record that stores the named limits.
func LimitsRecord(name string) authz.Record {
	return authz.Record{Table: iam.TableLimits, Name: name}
}

// LimitUser replaces the limits of a user.
func LimitUser(c *call.Call, in *portable.Limits) (*v1.Done, error) {
	u, err := Named(c, iam.KindUser)
	if err != nil {
		return nil, err
	}
	return nil, Limit(c, in, u.Ref)
}

// Limit replaces the limits of a user or bucket.
func Limit(c *call.Call, in *portable.Limits, of iam.Ref) error {
	return c.Propose(iam.SetLimits{Of: of, Limits: iam.Limits(*in)})
}
