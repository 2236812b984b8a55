package oidc

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// tokenWith returns a token with claims in which ~ stands for the prefix of AWS's claims, or nil if they are not an object.
func tokenWith(claims string) *Token {
	var token Token
	d := json.NewDecoder(strings.NewReader(strings.ReplaceAll(claims, "~", awsPrefix)))
	d.UseNumber()
	if d.Decode(&token.Claims) != nil {
		return nil
	}
	return &token
}

func TestLimits(t *testing.T) {
	for claims, want := range map[string]Limits{
		`{"sub":"a"}`: {},
		`{"~roles":null,"~session_duration":null,"~role_session_name":null}`: {},
		`{"~roles":"a"}`:               {HasRoles: true, Roles: []string{"a"}},
		`{"~roles":[" a ; b","c"]}`:    {HasRoles: true, Roles: []string{"a", "b", "c"}},
		`{"~roles":[]}`:                {HasRoles: true},
		`{"~roles":{"a":true}}`:        {HasRoles: true},
		`{"~session_duration":900}`:    {MaxDuration: 900},
		`{"~session_duration":"1800"}`: {MaxDuration: 1800},
		`{"~role_session_name":"ann"}`: {SessionName: "ann"},
	} {
		if got, err := tokenWith(claims).Limits(); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v", claims, got, err)
		}
	}
	for _, claims := range []string{
		`{"~session_duration":899}`, `{"~session_duration":43201}`, `{"~session_duration":"1h"}`, `{"~session_duration":[900,901]}`, `{"~session_duration":{}}`,
		`{"~role_session_name":""}`, `{"~role_session_name":7}`, `{"~role_session_name":["a","b"]}`, `{"_claim_names":{"~roles":"x"}}`,
	} {
		if got, err := tokenWith(claims).Limits(); err == nil {
			t.Errorf("%s: %+v", claims, got)
		}
	}
}

func TestUnknownClaims(t *testing.T) {
	got := tokenWith(`{"sub":"a","~roles":"a","~tags":{},"~tags/principal_tags/a":"b","~role":"a","~Roles":"a","https://AWS.amazon.com/roles":"a"}`).UnknownClaims()
	if want := []string{"https://AWS.amazon.com/roles", awsPrefix + "Roles", awsPrefix + "role"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// checkLimits fails if a claim that is present yields neither a restriction nor an error.
func checkLimits(t *testing.T, claims string) {
	token := tokenWith(claims)
	if token == nil {
		return
	}
	l, err := token.Limits()
	if err == nil && (l.AllowsRole("\x00;") != (token.Claims[RolesClaim] == nil) ||
		(l.MaxDuration == 0) != (token.Claims[DurationClaim] == nil) || (l.SessionName == "") != (token.Claims[SessionNameClaim] == nil)) {
		t.Errorf("%s: %+v", claims, l)
	}
}

func TestNoLimitIsIgnored(t *testing.T) {
	values := []string{`null`, `""`, `"ann"`, `"*"`, `0`, `900`, `1e3`, `true`, `[]`, `[null]`, `["900"]`, `[[]]`, `{}`}
	random := rand.New(rand.NewPCG(1, 2))
	pick := func() string { return values[random.IntN(len(values))] }
	for range 2000 {
		checkLimits(t, fmt.Sprintf(`{"~roles":%s,"~session_duration":%s,"~role_session_name":%s}`, pick(), pick(), pick()))
	}
}

func FuzzLimits(f *testing.F) {
	f.Add(`{"~roles":["a;b"],"~session_duration":900,"~role_session_name":"ann"}`)
	f.Fuzz(checkLimits)
}
