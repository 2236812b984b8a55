// Package health declares every condition that an operator must know of.
//
// A component that detects a condition returns a [Finding]. Status, /readyz, the console, the gauge doorward_health_condition and
// docs/reference/status.md all derive from the findings and their declarations. Each condition needs a row in test/healthtest.
package health

import "slices"

// Condition is one kind of problem.
type Condition struct {
	// Code identifies the condition in JSON, metrics and reports. A released code never changes.
	Code string
	// Component is what the condition applies to.
	Component Component
	Severity  Severity

	// Title is a short heading, and Summary a sentence about the effect on users.
	Title, Summary string
	// Remedy is the operator's next step. It is a sentence without commands.
	Remedy string
	// Command, if set, runs as it is. {arg} stands for the argument of the finding.
	Command string
	// QuotesError is set if the causes are error messages, which end with their own remedy.
	QuotesError bool

	// Readiness is the effect on /readyz of the process that has the condition.
	Readiness Readiness
	// Alert is the Prometheus alert that covers the condition. If it is empty, DoorwardOutage or DoorwardWarning does.
	Alert string
	// IsPerCaller is set if the condition depends on who requests the status. The gauge omits it.
	IsPerCaller bool
}

// Severity is how a condition affects the state of the service.
type Severity string

const (
	Note    Severity = "note"    // the state stays ok
	Warning Severity = "warning" // it needs attention
	Outage  Severity = "outage"  // requests fail now
)

// Component is a part of the service. Its values are those of the JSON field component.
type Component string

const (
	Cluster        Component = "cluster"
	Recovery       Component = "recovery"
	Node           Component = "node"
	Host           Component = "sidecar" // the authorizer of an S3 host: a sidecar, or a part of a gateway
	Gateway        Component = "gateway"
	Process        Component = "process" // any of them, or the file server; the status names the component that reports it
	S3Server       Component = "S3 server"
	Settings       Component = "settings"
	Backup         Component = "backup"
	Certificate    Component = "certificate"
	Directory      Component = "LDAP directory"
	Provider       Component = "identity provider"
	Offboarding    Component = "offboarding"
	BucketPolicies Component = "bucket policies"
	AccessRequests Component = "access requests"
)

var registry []*Condition

func declare(c Condition) *Condition {
	registry = append(registry, &c)
	return &c
}

// All returns the conditions of the given components, or every condition if there is no argument.
func All(of ...Component) []*Condition {
	return slices.DeleteFunc(slices.Clone(registry), func(c *Condition) bool { return len(of) > 0 && !slices.Contains(of, c.Component) })
}

// Lookup returns the condition with a code, or fallback if this build has none: the code is from another release.
func Lookup(code string, fallback *Condition) *Condition {
	if i := slices.IndexFunc(registry, func(c *Condition) bool { return c.Code == code }); i >= 0 {
		return registry[i]
	}
	return fallback
}
