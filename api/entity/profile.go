package entity

import (
	"iter"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

// Instance profiles exist for tools that create them with roles and look for them when they delete a role. They
// do not provide credentials to any machine.

var ProfileName = form.Param{Name: "InstanceProfileName", Presence: form.NotNull, Min: 1, Max: 128, Chars: form.NameChars, Wrong: form.WrongName}

func NewProfile(c *call.Call) []call.Target {
	return call.On(call.Target{ARN: (&iam.InstanceProfile{Account: c.Caller.Account, Name: c.Form["InstanceProfileName"], Path: path(c)}).ARN()})
}

func TheProfile(c *call.Call) []call.Target {
	if p, ok := c.View.Profile(c.Caller.Account, c.Form["InstanceProfileName"]); ok {
		return call.On(call.Target{ARN: p.ARN(), Tags: p.Tags})
	}
	return NewProfile(c)
}

// profile finds the instance profile that the call names.
func profile(c *call.Call) (*iam.InstanceProfile, error) {
	return profileNamed(c, c.Form["InstanceProfileName"])
}

func profileNamed(c *call.Call, name string) (*iam.InstanceProfile, error) {
	if p, ok := c.View.Profile(c.Caller.Account, name); ok {
		return p, nil
	}
	return nil, iam.Errorf(iam.NoSuchEntity, "Instance Profile %s cannot be found.", name)
}

type ProfileXML struct {
	Path                string
	InstanceProfileName string
	InstanceProfileID   string `xml:"InstanceProfileId"`
	ARN                 string `xml:"Arn"`
	CreateDate          form.Stamp
	Roles               form.ListOf[RoleXML]
	Tags                *form.TagsXML
}

func DescribeProfile(c *call.Call, p *iam.InstanceProfile) ProfileXML {
	x := ProfileXML{
		Path: p.Path, InstanceProfileName: p.Name, InstanceProfileID: string(p.ID), ARN: string(p.ARN()),
		CreateDate: form.Stamp(p.Created), Tags: form.DescribeTags(p.Tags),
	}
	if r, ok := c.View.Role(p.Account, p.Role); ok {
		x.Roles.Member = []RoleXML{describeRoleBriefly(r)}
	}
	return x
}

type profileResult struct{ InstanceProfile ProfileXML }

func GetProfile(c *call.Call) (any, error) {
	p, err := profile(c)
	if err != nil {
		return nil, err
	}
	return profileResult{DescribeProfile(c, p)}, nil
}

func CreateProfile(c *call.Call) (any, error) {
	p := iam.InstanceProfile{
		Account: c.Caller.Account, Name: c.Form["InstanceProfileName"], Path: path(c), ID: c.NewUniqueID("AIPA"), Created: c.Now, Tags: c.Form.Tags(),
	}
	if err := c.Propose(iam.CreateInstanceProfile{Profile: p}); err != nil {
		return nil, err
	}
	return profileResult{DescribeProfile(c, findCreated(c, &p, profileNamed, p.Name))}, nil
}

func pageOfProfiles(c *call.Call, profiles []*iam.InstanceProfile, end form.Page, err error) (any, error) {
	return struct {
		InstanceProfiles form.ListOf[ProfileXML]
		form.Page
	}{form.Listing(profiles, func(p *iam.InstanceProfile) ProfileXML { return DescribeProfile(c, p) }), end}, err
}

func profileNameOf(p *iam.InstanceProfile) string { return p.Name }

func ListProfiles(c *call.Call) (any, error) {
	under := c.Under()
	from := func(after string) iter.Seq[*iam.InstanceProfile] { return c.View.Profiles(c.Caller.Account, after) }
	shown, end, err := call.Paged(c, from, profileNameOf, func(p *iam.InstanceProfile) bool { return under(p.Path) })
	return pageOfProfiles(c, shown, end, err)
}

// ProfilesOf returns the instance profiles that contain a role.
func ProfilesOf(c *call.Call, r *iam.Role) (all []*iam.InstanceProfile) {
	for p := range c.View.Profiles(r.Account, "") {
		if iam.Fold(p.Role) == iam.Fold(r.Name) {
			all = append(all, p)
		}
	}
	return all
}

func ListProfilesForRole(c *call.Call) (any, error) {
	r, err := RoleNamed(c, c.Form["RoleName"])
	if err != nil {
		return nil, err
	}
	shown, end, err := call.PagedSlice(c, ProfilesOf(c, r), profileNameOf, call.Every)
	return pageOfProfiles(c, shown, end, err)
}

func DeleteProfile(c *call.Call) (any, error) {
	p, err := profile(c)
	if err != nil {
		return nil, err
	}
	return nil, c.Propose(iam.DeleteInstanceProfile{Profile: p.Ref()})
}

func AddRoleToProfile(c *call.Call) (any, error) {
	p, err := profile(c)
	if err != nil {
		return nil, err
	}
	r, err := RoleNamed(c, c.Form["RoleName"])
	if err != nil {
		return nil, err
	}
	return nil, c.Propose(iam.SetProfileRole{Profile: p.Ref(), Role: r.Name})
}

func RemoveRoleFromProfile(c *call.Call) (any, error) {
	p, err := profile(c)
	if err != nil {
		return nil, err
	}
	if p.Role == "" || iam.Fold(p.Role) != iam.Fold(c.Form["RoleName"]) {
		return nil, NoSuch(iam.KindRole, c.Form["RoleName"])
	}
	return nil, c.Propose(iam.SetProfileRole{Profile: p.Ref()})
}

func TagProfile(c *call.Call) (any, error) {
	p, err := profile(c)
	if err != nil {
		return nil, err
	}
	return nil, c.Propose(iam.SetTags{On: p.Ref(), Set: c.Form.Tags()})
}

func UntagProfile(c *call.Call) (any, error) {
	p, err := profile(c)
	if err != nil {
		return nil, err
	}
	return nil, c.Propose(iam.SetTags{On: p.Ref(), Remove: c.Form.List("TagKeys")})
}

func ListProfileTags(c *call.Call) (any, error) {
	p, err := profile(c)
	if err != nil {
		return nil, err
	}
	return TagPage(c, p.Tags)
}
