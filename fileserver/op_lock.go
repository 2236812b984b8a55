package fileserver

import (
	"fmt"
	"time"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

const (
	enabled   = "Enabled"
	suspended = "Suspended"
	// maxRetentionYears is S3's limit for a default retention.
	maxRetentionYears = 100
)

// readProtection returns the zero value in a mode without versions.
func (x *exchange) readProtection() (call.Protection, error) {
	if v := x.files.VersionsAndRules(); v != nil {
		return v.ReadProtection(x.Bucket)
	}
	return call.Protection{}, nil
}

// decodeChange reads the document of an operation that needs a mode with versions.
func (x *exchange) decodeChange(value any) (VersionsAndRules, error) {
	v := x.files.VersionsAndRules()
	if v == nil {
		return nil, fault.ErrNoVersioning
	}
	return v, x.decodeSetting(value)
}

func (x *exchange) getVersioning() error {
	p, err := x.readProtection()
	if err != nil {
		return err
	}
	d := newDocument("VersioningConfiguration")
	if p.IsVersioning {
		d.add("Status", enabled)
	} else if p.HasHistory {
		d.add("Status", suspended)
	}
	return x.write(d)
}

func (x *exchange) putVersioning() error {
	var wanted struct{ Status string }
	v, err := x.decodeChange(&wanted)
	if err != nil {
		return err
	}
	if wanted.Status != enabled && wanted.Status != suspended {
		return fault.MalformedXML("Status must be Enabled or Suspended.")
	}
	return v.SetVersioning(x.Bucket, wanted.Status == enabled)
}

func (x *exchange) getBucketLock() error {
	p, err := x.readProtection()
	if err != nil {
		return err
	}
	if !p.HasLock {
		return fault.NoBucketLock.For(x.Bucket)
	}
	d := newDocument("ObjectLockConfiguration")
	d.add("ObjectLockEnabled", enabled)
	if p.Rule != nil {
		d.nest("Rule", func() { addRule(d, p.Rule) })
	}
	return x.write(d)
}

func addRule(d *document, rule *call.DefaultRetention) {
	d.nest("DefaultRetention", func() {
		d.add("Mode", rule.Mode)
		if rule.Days != nil {
			d.addInt("Days", int64(*rule.Days))
		}
		if rule.Years != nil {
			d.addInt("Years", int64(*rule.Years))
		}
	})
}

func (x *exchange) putBucketLock() error {
	var wanted struct {
		ObjectLockEnabled string
		Rule              struct{ DefaultRetention *call.DefaultRetention }
	}
	v, err := x.decodeChange(&wanted)
	if err != nil {
		return err
	}
	if wanted.ObjectLockEnabled != enabled {
		return fault.MalformedXML("ObjectLockEnabled must be Enabled, because Object Lock cannot be disabled.")
	}
	if err := checkRule(wanted.Rule.DefaultRetention); err != nil {
		return err
	}
	return v.EnableLock(x.Bucket, wanted.Rule.DefaultRetention)
}

func checkRule(rule *call.DefaultRetention) error {
	switch {
	case rule == nil:
		return nil
	case (rule.Days == nil) == (rule.Years == nil):
		return fault.MalformedXML("A default retention needs either Days or Years.")
	case !isMode(rule.Mode):
		return errMode
	case rule.Days != nil:
		return checkPeriod("Days", *rule.Days, 365*maxRetentionYears)
	}
	return checkPeriod("Years", *rule.Years, maxRetentionYears)
}

func checkPeriod(name string, period, limit int) error {
	if period < 1 || period > limit {
		return fault.InvalidArgument(name, fmt.Sprint(period), fmt.Sprint("from 1 to ", limit))
	}
	return nil
}

var errMode = fault.MalformedXML("Mode must be GOVERNANCE or COMPLIANCE.")

func isMode(mode string) bool { return mode == call.Governance || mode == call.Compliance }

func (x *exchange) getRetention() error {
	v := x.files.VersionsAndRules()
	if v == nil {
		return fault.ErrLockDisabled
	}
	retention, err := v.ReadRetention(&x.Request)
	if err != nil {
		return err
	}
	d := newDocument("Retention")
	d.add("Mode", retention.Mode)
	d.add("RetainUntilDate", retention.RetainUntilDate.UTC().Format(time.RFC3339Nano)) // a client extends the exact date
	return x.write(d)
}

func (x *exchange) putRetention() error {
	v := x.files.VersionsAndRules()
	if v == nil {
		return fault.ErrLockDisabled
	}
	var wanted call.Retention
	if err := x.decodeSetting(&wanted); err != nil {
		return err
	}
	if err := checkRetentionDate(wanted.RetainUntilDate, wanted.RetainUntilDate.Format(time.RFC3339)); err != nil {
		return err
	}
	if !isMode(wanted.Mode) {
		return errMode
	}
	return v.WriteRetention(&x.Request, wanted)
}

func (x *exchange) getHold() error {
	v := x.files.VersionsAndRules()
	if v == nil {
		return fault.ErrLockDisabled
	}
	hold, err := v.ReadHold(&x.Request)
	if err != nil {
		return err
	}
	d := newDocument("LegalHold")
	d.add("Status", string(hold))
	return x.write(d)
}

func (x *exchange) putHold() error {
	var wanted struct{ Status call.Hold }
	v, err := x.decodeChange(&wanted)
	if err != nil {
		return err
	}
	if wanted.Status != call.HoldOn && wanted.Status != call.HoldOff {
		return fault.MalformedXML("Status must be ON or OFF.")
	}
	return v.WriteHold(&x.Request, wanted.Status)
}
