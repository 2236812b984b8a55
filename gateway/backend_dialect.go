package gateway

import (
	"fmt"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/gateway/probe"
)

// dialect describes how an S3 server handles forwarded requests.
type dialect struct {
	confine.Dialect
	// checksums: the server accepts S3 checksums in headers and trailers. Otherwise the gateway verifies them and does not
	// forward them.
	checksums bool
	// verifiesPayload: the server compares a body with its signed hash. Otherwise the gateway does.
	verifiesPayload bool
	// warning is for the gateway's status; empty if there is none.
	warning string
	// isProvisional: the server rejected the key during the detection, which is repeated when it accepts the key.
	isProvisional bool
}

// newDialect returns the dialect of a product. The findings of a probe override the tables, and the settings override both.
func (s *backendServer) newDialect(name compat.Product, release int) *dialect {
	b := name.Behavior(release)
	report := s.config.Probe
	isCurrent := report != nil && name.IsNamed(report.Product) && report.Release == release
	if report != nil {
		report.Correct(&b, isCurrent)
	}
	if valueOr(s.config.ExactKeys, false) {
		b.Dismiss(compat.TrimsLeadingSlashes | compat.StoresFoldersAsObjects | compat.DeletesParents)
	}
	if s.config.FolderObjects {
		b.Dismiss(compat.StoresFoldersAsObjects)
	}
	d := &dialect{
		Dialect: confine.Dialect{
			Product: name, Release: release, ExactKeys: valueOr(s.config.ExactKeys, b.ExactKeys), HonorsConditions: s.declaresConditions(),
			Hazards: b.Hazards, Capabilities: b.Supports.Union(&s.declared),
		},
		checksums: valueOr(s.config.Trailers, b.Checksums), verifiesPayload: valueOr(s.config.Hashes, b.VerifiesPayload),
		warning: s.describeDoubts(name, isCurrent),
	}
	if s.declared.Has(s3.OpCreateBucket, compat.ObjectLock) {
		d.Hazards &^= compat.BypassesLocks
	}
	if d.HonorsConditions {
		d.Hazards &^= compat.IgnoresCreateOnly
	}
	if d.warning == "" && report != nil {
		d.warning = describeDisabled(s.config.Backend.Host, report, name.Behavior(release).Supports, &d.Capabilities)
	}
	return d
}

func (d *dialect) verifiesAllChecksums() bool {
	return d.checksums && (d.Product.IsFileServer() || d.Product == compat.AmazonS3)
}

func valueOr(setting *bool, known bool) bool {
	if setting != nil {
		return *setting
	}
	return known
}

// describeDoubts returns what the operator must do before the gateway can rely on a server's features, or "".
func (s *backendServer) describeDoubts(name compat.Product, isProbed bool) string {
	c, host := &s.config, s.config.Backend.Host
	switch {
	case isProbed:
	case c.Probe != nil:
		return fmt.Sprintf("the S3 server at %s has changed its product or release since the probe of %s, so the features that the probe enabled get 501: run `doorward gateway probe`",
			host, c.Probe.Time.Format(time.DateOnly))
	case name == compat.AmazonLike:
		return fmt.Sprintf("the S3 server at %s calls itself Amazon S3, as other servers do too, so the gateway rejects tags, versioning, conditional writes and folder objects: "+
			"set backend_type to amazon if it is Amazon S3, or run `doorward gateway probe`", host)
	case name == compat.Unknown && c.Type == "" && len(c.Supports) == 0:
		return fmt.Sprintf("the S3 server at %s is not recognized, so tags, versioning, CORS, lifecycle rules and conditional writes get 501: "+
			"run `doorward gateway probe`, or set backend_type or backend_supports", host)
	}
	return ""
}

// describeDisabled names the features that a product is known for, and that are off because they failed in a probe. It returns "" if
// there are none.
func describeDisabled(host string, report *probe.Report, expected compat.Set, actual *compat.Set) string {
	lost := report.Disabled(&expected, actual)
	if len(lost) == 0 {
		return ""
	}
	return fmt.Sprintf("these features get 501, because the S3 server at %s ignored them in the probe of %s: %s; upgrade the server and run `doorward gateway probe` again, or set backend_type to other",
		host, report.Time.Format(time.DateOnly), strings.Join(lost, ", "))
}
