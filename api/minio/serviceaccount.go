package minio

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// onOrOff is the word for the status of a service account.
func onOrOff(a *v1.ServiceAccount) string {
	if a.Status == iam.Active.String() {
		return "on"
	}
	return "off"
}

// written is a policy in a body. Clients write one without version and statements for none. With a version, it
// would allow nothing, and is refused.
type written struct{ json.RawMessage }

func (w written) document() string {
	var in struct {
		Version   string
		Statement json.RawMessage
	}
	if len(w.RawMessage) == 0 || json.Unmarshal(w.RawMessage, &in) == nil && in.Version == "" && (len(in.Statement) == 0 || bytes.Equal(in.Statement, []byte("null"))) {
		return ""
	}
	return string(w.RawMessage)
}

// takesAway reports whether a change is to leave a service account without a policy of its own. Without the field, the policy stays.
func (w written) takesAway() bool {
	return len(w.RawMessage) > 0 && !bytes.Equal(w.RawMessage, []byte("null")) && w.document() == ""
}

// ends is an expiry in a body: nil stands for never.
func ends(at string) *string {
	if at == "" || at == never {
		return nil
	}
	return &at
}

func addServiceAccount(r *Request) (any, error) {
	var in struct {
		User        string  `json:"targetUser"`
		ID          string  `json:"accessKey"`
		Secret      string  `json:"secretKey"`
		Name        string  `json:"name"`
		Description string  `json:"description"`
		Expires     string  `json:"expiration"`
		Policy      written `json:"policy"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	caller, of := r.Caller()
	if in.User == "" && caller == of.Root() {
		return nil, iam.Errorf(iam.InvalidInput, "The root user has no service accounts. Specify a user: mc admin accesskey create ALIAS USER.")
	}
	if err := ownWords(in.Policy.document()); err != nil {
		return nil, err
	}
	body := map[string]any{"user": in.User, "access_key_id": in.ID, "secret_access_key": in.Secret, "name": in.Name, "description": in.Description, "policy": in.Policy.document()}
	if at := ends(in.Expires); at != nil {
		body["expires"] = at
	}
	var made v1.ServiceAccount
	if err := r.V1("POST /v1/service-accounts", nil, body, &made); err != nil {
		return nil, r.orNoUser(in.User, err)
	}
	return map[string]any{"credentials": map[string]any{
		"accessKey": made.ID, "secretKey": made.Secret, "expiration": cmp.Or(made.Expires, never),
	}}, nil
}

// orNoUser words the refusal of a user that does not exist as clients expect.
func (r *Request) orNoUser(name string, err error) error {
	if name == "" || !errors.Is(err, &iam.Error{Code: iam.NoSuchEntity}) {
		return err
	}
	_, err = r.user(name)
	return err
}

// ofKey makes a call about the service account that the request names.
func (r *Request) ofKey(route string, in, out any) error {
	key := r.Query.Get("accessKey")
	err := r.V1(route, Parameters{"AccessKeyId": key}, in, out)
	if errors.Is(err, &iam.Error{Code: iam.NoSuchEntity}) {
		return iam.Errorf(noSuchServiceAccount, "There is no service account %q.", key)
	}
	return err
}

func updateServiceAccount(r *Request) (any, error) {
	var in struct {
		Secret      string  `json:"newSecretKey"`
		Status      string  `json:"newStatus"`
		Name        string  `json:"newName"`
		Description string  `json:"newDescription"`
		Expires     string  `json:"newExpiration"`
		Policy      written `json:"newPolicy"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	if err := ownWords(in.Policy.document()); err != nil {
		return nil, err
	}
	change := map[string]any{}
	for name, value := range map[string]string{
		"secret_access_key": in.Secret, "name": in.Name, "description": in.Description, "policy": in.Policy.document(),
	} {
		if value != "" {
			change[name] = value
		}
	}
	if in.Policy.takesAway() {
		change["policy"] = ""
	}
	if in.Expires != "" {
		change["expires"] = ends(in.Expires)
	}
	if in.Status != "" {
		wanted, err := status(in.Status)
		if err != nil {
			return nil, err
		}
		change["status"] = wanted.String()
	}
	return nil, r.ofKey("PATCH /v1/service-accounts/{key}", change, nil)
}

func deleteServiceAccount(r *Request) (any, error) {
	return nil, r.ofKey("DELETE /v1/service-accounts/{key}", nil, nil)
}

// keyInfo is what the calls about one access key answer.
type keyInfo struct {
	Parent      string `json:"parentUser"`
	Status      string `json:"accountStatus"`
	Implied     bool   `json:"impliedPolicy"` // it may do what its user may
	Policy      string `json:"policy"`
	Name        string `json:"name,omitempty"`
	Description string `json:"description,omitempty"`
	Expires     string `json:"expiration,omitempty"`
}

// noPolicy is what clients accept where there is none.
const noPolicy = `{"Version":"2012-10-17","Statement":[]}`

func serviceAccountInfo(r *Request) (any, error) {
	var a v1.ServiceAccount
	if err := r.ofKey("GET /v1/service-accounts/{key}", nil, &a); err != nil {
		return nil, err
	}
	return keyInfo{a.Parent, onOrOff(&a), r.implied(&a), cmp.Or(a.Policy, noPolicy), a.Name, a.Description, a.Expires}, nil
}

// implied reports whether a service account may do what its user may. The JSON API leaves out a policy that is not for the caller.
func (r *Request) implied(a *v1.ServiceAccount) bool {
	s, ok := r.View().ServiceAccount(a.ID)
	return ok && s.Policy == ""
}

// keyJSON is an access key in a list. Clients crash without an expiration.
type keyJSON struct {
	ID          iam.AccessKeyID `json:"accessKey"`
	Expires     string          `json:"expiration"`
	Parent      string          `json:"parentUser"`
	Status      string          `json:"accountStatus"`
	Implied     bool            `json:"impliedPolicy"`
	Name        string          `json:"name"`
	Description string          `json:"description"`
}

func (r *Request) listed(a *v1.ServiceAccount) keyJSON {
	return keyJSON{a.ID, cmp.Or(a.Expires, never), a.Parent, onOrOff(a), r.implied(a), a.Name, a.Description}
}

func listServiceAccounts(r *Request) (any, error) {
	user := r.Query.Get("user")
	accounts, err := r.accounts(Parameters{"user": user})
	if err != nil {
		return nil, r.orNoUser(user, err)
	}
	keys := []keyJSON{}
	for _, a := range accounts {
		keys = append(keys, r.listed(&a))
	}
	return map[string]any{"accounts": keys}, nil
}

// accounts lists the service accounts of a user, of everybody, or else of the caller.
func (r *Request) accounts(of Parameters) ([]v1.ServiceAccount, error) {
	var answer v1.ServiceAccounts
	of["MaxItems"] = everything
	err := r.V1("GET /v1/service-accounts", of, nil, &answer)
	slices.SortFunc(answer.ServiceAccounts, func(a, b v1.ServiceAccount) int { return cmp.Compare(a.Parent, b.Parent) })
	return answer.ServiceAccounts, err
}

// everything is the length of a page that holds all there is.
const everything = "1000000000"
