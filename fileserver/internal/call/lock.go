package call

import "time"

// The modes of a retention.
const (
	Governance = "GOVERNANCE"
	Compliance = "COMPLIANCE"
)

// Retention protects a version until a date. Its field names are those of S3's XML, and a stored format.
type Retention struct {
	Mode            string
	RetainUntilDate time.Time
}

// Hold is the status of a legal hold, or empty.
type Hold string

// The statuses of a legal hold.
const (
	HoldOn  Hold = "ON"
	HoldOff Hold = "OFF"
)

// DefaultRetention has either days or years. Its field names are those of S3's XML, and a stored format.
type DefaultRetention struct {
	Days  *int
	Mode  string
	Years *int
}

// Protection is the versioning and the Object Lock of a bucket.
type Protection struct {
	HasHistory   bool // versioning is enabled or suspended
	IsVersioning bool
	HasLock      bool
	Rule         *DefaultRetention
}
