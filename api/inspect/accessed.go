package inspect

import (
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// "Last accessed" is AWS's report on the services that an identity is allowed to use and has used. AWS runs it as a job.
// Here the job ID encodes all parameters, so any node can compute the report.

var (
	AccessedARN = form.Param{Name: "Arn", Presence: form.NotNull, Min: 20, Max: 2048}
	Granularity = form.Param{Name: "Granularity", Enum: []string{"SERVICE_LEVEL", "ACTION_LEVEL"}}
	JobID       = form.Param{Name: "JobId", Presence: form.NotNull, Min: 36, Max: 4096}
)

// serviceNames maps the services that Doorward authorizes to their display names.
var serviceNames = map[string]string{
	"doorward": "Doorward", "iam": "AWS Identity and Access Management", "s3": "Amazon S3", "sts": "AWS Security Token Service",
}

// job is a requested report.
type job struct {
	arn     iam.ARN
	actions bool // also report each action
	started iam.Time
}

// jobTTL is how long a job ID is valid.
const jobTTL = 24 * time.Hour

// encodeJobID returns a job's ID. It is encrypted like a session token, because it authorizes its bearer to read the report.
func encodeJobID(c *call.Call, j job) string {
	number := iam.Index(j.started) << 1
	if j.actions {
		number++
	}
	return c.Node.Tokens.SealToken(iam.AccessKeyID(j.arn), number, j.started.Add(jobTTL))
}

func decodeJobID(c *call.Call, id string) (job, error) {
	opened, err := c.Node.Tokens.OpenToken(id)
	if err != nil || !strings.HasPrefix(string(opened.Key), "arn:") || opened.Expires <= c.Now {
		return job{}, iam.Errorf(iam.NoSuchEntity, "The report does not exist or is more than a day old. Send the JobId that GenerateServiceLastAccessedDetails returned, unchanged.")
	}
	return job{iam.ARN(opened.Key), opened.Index&1 == 1, iam.Time(opened.Index >> 1)}, nil
}

// ReportTargets returns the entity or policy that a report is about.
func ReportTargets(c *call.Call) []call.Target {
	return call.On(reportedTarget(c, iam.ARN(c.Form["Arn"])))
}

func reportedTarget(c *call.Call, arn iam.ARN) call.Target {
	if e, err := entityAt(c, arn); err == nil {
		return entity.TargetOf(e)
	}
	t := call.Target{ARN: arn}
	if p, ok := c.View.Policy(arn); ok {
		t.Tags = p.Tags
	}
	return t
}

func GenerateServiceLastAccessedDetails(c *call.Call) (any, error) {
	j := job{iam.ARN(c.Form["Arn"]), c.Form["Granularity"] == "ACTION_LEVEL", c.Now}
	if _, err := loadReportScope(c, j.arn); err != nil {
		return nil, err
	}
	return struct {
		JobID string `xml:"JobId"`
	}{encodeJobID(c, j)}, nil
}

type serviceAccessedXML struct {
	ServiceName                string
	ServiceNamespace           string
	LastAuthenticated          form.Stamp `xml:",omitempty"`
	LastAuthenticatedEntity    iam.ARN    `xml:",omitempty"`
	LastAuthenticatedRegion    string     `xml:",omitempty"`
	TotalAuthenticatedEntities int
	TrackedActionsLastAccessed *form.ListOf[actionAccessedXML]
}

type actionAccessedXML struct {
	ActionName         string
	LastAccessedEntity iam.ARN
	LastAccessedTime   form.Stamp
	LastAccessedRegion string
}

func GetServiceLastAccessedDetails(c *call.Call) (any, error) {
	j, err := decodeJobID(c, c.Form["JobId"])
	if err != nil {
		return nil, err
	}
	a, err := loadReportScope(c, j.arn)
	if err != nil {
		return nil, err
	}
	services := slices.DeleteFunc(slices.Sorted(maps.Keys(serviceNames)), func(service string) bool { return !a.allows(service) })
	shown, end, err := call.PagedSlice(c, services, func(service string) string { return service }, call.Every)
	return struct {
		JobStatus            string
		JobType              string
		JobCreationDate      form.Stamp
		JobCompletionDate    form.Stamp
		ServicesLastAccessed form.ListOf[serviceAccessedXML]
		form.Page
	}{
		"COMPLETED", map[bool]string{false: "SERVICE_LEVEL", true: "ACTION_LEVEL"}[j.actions], form.Stamp(j.started), form.Stamp(j.started),
		form.Listing(shown, func(service string) serviceAccessedXML { return describeServiceAccess(c, a, service, j.actions) }), end,
	}, err
}

// reportScope is the subject of a report: policies, and the users and roles that have them.
type reportScope struct {
	policies []*policy.Document
	holders  iter.Seq[iam.Ref]
	created  iam.Time
	origin   string
}

func loadReportScope(c *call.Call, arn iam.ARN) (reportScope, error) {
	if p, ok := c.View.Policy(arn); ok && (p.Account == c.Caller.Account || p.Builtin) {
		return reportScope{[]*policy.Document{c.Node.Document(policy.Identity, p.DefaultDocument())}, grantees(c, c.View.AttachedTo(arn, c.Caller.Account)), p.Created, p.Origin}, nil
	}
	e, err := entityAt(c, arn)
	if err != nil {
		return reportScope{}, err
	}
	a := reportScope{holders: grantees(c, singleRef(e.Ref))}
	policies, _ := entity.PoliciesOf(c, e)
	for _, p := range policies.Identity {
		a.policies = append(a.policies, c.Node.Document(policy.Identity, p.Document))
	}
	switch e.Ref.Kind {
	case iam.KindUser:
		u, _ := c.View.User(e.Ref.Account, e.Ref.Name)
		a.created, a.origin = u.Created, u.Origin
	case iam.KindGroup:
		g, _ := c.View.Group(e.Ref.Account, e.Ref.Name)
		a.created, a.origin = g.Created, g.Origin
	case iam.KindRole:
		r, _ := c.View.Role(e.Ref.Account, e.Ref.Name)
		a.created, a.origin = r.Created, r.Origin
	}
	return a, nil
}

// allows reports whether the policies allow some action of a service.
func (a *reportScope) allows(service string) bool {
	return slices.ContainsFunc(policy.Actions(), func(action string) bool {
		return strings.HasPrefix(action, service+":") && slices.ContainsFunc(a.policies, func(d *policy.Document) bool { return d.MayAllow(action) })
	})
}

// describeServiceAccess returns the report's entry for one service.
func describeServiceAccess(c *call.Call, a reportScope, service string, byAction bool) serviceAccessedXML {
	known := c.Node.LastUses(c.Context, c.Caller.Account)
	x := serviceAccessedXML{ServiceName: serviceNames[service], ServiceNamespace: service}
	var last iam.Day
	actions, seen := map[string]actionAccessedXML{}, map[iam.Ref]bool{}
	for ref := range a.holders {
		if seen[ref] {
			continue
		}
		seen[ref] = true
		used := false
		for action, day := range known.Of(ref) {
			name, ok := strings.CutPrefix(action, service+":")
			if !ok {
				continue
			}
			used = true
			if day > last {
				last, x.LastAuthenticatedEntity = day, arnOf(c, ref)
			}
			if form.Stamp(nodeapi.EndOf(day)) > actions[name].LastAccessedTime {
				actions[name] = actionAccessedXML{name, arnOf(c, ref), form.Stamp(day.Time()), c.Node.Region}
			}
		}
		if used {
			x.TotalAuthenticatedEntities++
		}
	}
	if at := known.LastUse(last, a.created, a.origin, c.Now); at != 0 {
		x.LastAuthenticated, x.LastAuthenticatedRegion = form.Stamp(at), c.Node.Region
	}
	if byAction {
		x.TrackedActionsLastAccessed = &form.ListOf[actionAccessedXML]{}
		for _, name := range slices.Sorted(maps.Keys(actions)) {
			x.TrackedActionsLastAccessed.Member = append(x.TrackedActionsLastAccessed.Member, actions[name])
		}
	}
	return x
}

// arnOf returns the ARN of a user or role.
func arnOf(c *call.Call, ref iam.Ref) iam.ARN {
	identity, ok := authz.ResolveRef(c.View, ref)
	if !ok {
		return ""
	}
	return identity.Principal.ARN
}
