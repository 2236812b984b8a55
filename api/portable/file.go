package portable

import (
	"bytes"
	"encoding/json"
)

// The forms that identities have in a file: policy documents are objects there, which
// people can review and change. A field here takes the place of the embedded one of
// the same name.
type (
	filePolicy struct {
		Policy
		Document any `json:"document"`
	}
	fileInline struct {
		Name     string `json:"name"`
		Document any    `json:"document"`
	}
	fileGroup struct {
		Group
		Inline []fileInline `json:"inline_policies,omitempty"`
		Grants []Grant      `json:"grants,omitempty"`
	}
	fileRole struct {
		Role
		Trust  any          `json:"trust_policy"`
		Inline []fileInline `json:"inline_policies,omitempty"`
		Grants []Grant      `json:"grants,omitempty"`
	}
	fileUser struct {
		User
		Inline []fileInline `json:"inline_policies,omitempty"`
		Grants []Grant      `json:"grants,omitempty"`
	}
	fileServiceAccount struct {
		ServiceAccount
		Policy any `json:"policy,omitempty"`
	}
	fileDocument struct {
		Format          string               `json:"format"`
		Source          string               `json:"source,omitempty"`
		Policies        []filePolicy         `json:"policies,omitempty"`
		Groups          []fileGroup          `json:"groups,omitempty"`
		Roles           []fileRole           `json:"roles,omitempty"`
		Users           []fileUser           `json:"users,omitempty"`
		ServiceAccounts []fileServiceAccount `json:"service_accounts,omitempty"`
	}
)

// File returns the document as JSON for people to read and change.
func (d *Document) File() ([]byte, error) {
	return d.encodeFile(func(list []Inline) ([]Inline, []Grant) { return list, nil })
}

// FileWithGrants is [Document.File] for identity files, which have the inline policies of grants in their short form.
func (d *Document) FileWithGrants() ([]byte, error) { return d.encodeFile(extractGrants) }

func (d *Document) encodeFile(split func([]Inline) ([]Inline, []Grant)) ([]byte, error) {
	f := fileDocument{Format: d.Format, Source: d.Source}
	for _, p := range d.Policies {
		f.Policies = append(f.Policies, filePolicy{p, p.Document.object()})
	}
	for _, g := range d.Groups {
		inline, grants := split(g.Inline)
		f.Groups = append(f.Groups, fileGroup{g, inlineFiles(inline), grants})
	}
	for _, r := range d.Roles {
		inline, grants := split(r.Inline)
		f.Roles = append(f.Roles, fileRole{r, r.Trust.object(), inlineFiles(inline), grants})
	}
	for _, u := range d.Users {
		inline, grants := split(u.Inline)
		f.Users = append(f.Users, fileUser{u, inlineFiles(inline), grants})
	}
	for _, s := range d.ServiceAccounts {
		account := fileServiceAccount{ServiceAccount: s}
		if s.Policy != "" {
			account.Policy = s.Policy.object()
		}
		f.ServiceAccounts = append(f.ServiceAccounts, account)
	}
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetIndent("", "  ")
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(f)
	return out.Bytes(), err
}

func inlineFiles(list []Inline) (out []fileInline) {
	for _, p := range list {
		out = append(out, fileInline{p.Name, p.Document.object()})
	}
	return out
}
