package v1

// GetHealth is the source of `doorward status` and of the console's pages Home and System.
var GetHealth = Call[None, Health]{route("GET /v1/health", "doorward:DescribeCluster",
	"show the [status of the service](status.md): nodes, sidecars, gateways, S3 servers, backups, certificates and access requests")}

// Health is the status of the whole service.
type Health struct {
	State  string  `json:"state"`  // the worst of the checks: ok, warning or outage
	Checks []Check `json:"checks"` // the worst first
}

// Check is the status of one part of the service.
type Check struct {
	Component string `json:"component"`      // cluster, recovery, node, sidecar, gateway, S3 server, backup, certificate, LDAP directory or access requests
	Name      string `json:"name,omitempty"` // identifies one of several
	State     string `json:"state"`          // ok, unknown, warning or outage
	Detail    string `json:"detail"`         // the facts and, for a condition, the remedy in one line
	// Label, if set, is what to show instead of Component: the component sidecar may be part of a gateway.
	Label string `json:"label,omitempty"`
	// Disk is set in one check of a built-in S3 server for each of its gateways.
	Disk *Disk `json:"disk,omitempty"`

	// The remaining fields are set if a health condition holds. With the state ok, it is a note.
	Code    string `json:"code,omitempty"`
	Title   string `json:"title,omitempty"`
	Summary string `json:"summary,omitempty"`
	Remedy  string `json:"remedy,omitempty"`
	Command string `json:"command,omitempty"` // for a POSIX shell
}

// Disk is the space of the file system that has the objects. Both sizes are absent while it is unknown.
type Disk struct {
	Gateway   string  `json:"gateway"` // the one that reports it
	UsedBytes *uint64 `json:"used_bytes,omitempty"`
	FreeBytes *uint64 `json:"free_bytes,omitempty"`
}

// The states of a [Check].
const (
	StateOK      = "ok"
	StateUnknown = "unknown" // it cannot be checked
	StateWarning = "warning" // it needs attention, but no requests are known to fail
	StateOutage  = "outage"  // requests fail now
)
