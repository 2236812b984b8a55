package api

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

const (
	inOffice = `{"IpAddress":{"aws:SourceIp":"203.0.113.0/24"}}`
	// officeOnly is a service control policy.
	officeOnly = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"},` +
		`{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{"NotIpAddress":{"aws:SourceIp":"203.0.113.0/24"}}}]}`
)

func allowReadsIf(condition string) string {
	return `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"*","Condition":` + condition + `}]}`
}

func (w *world) changeSettings(body string) {
	w.t.Helper()
	w.mustJSON(w.root, "PATCH", "/v1/settings", body)
}

// explainRead returns the effect of a read, with the missing keys or the deciding layer.
func (w *world) explainRead(by credentials, path, fields string) string {
	w.t.Helper()
	x := w.mustJSON(by, "POST", path, `{"action":"s3:GetObject","resource":"s3://payroll/a"`+fields+`}`)
	if x["effect"] == "NEED" {
		return fmt.Sprint("NEED ", x["missing"])
	}
	return fmt.Sprint(x["effect"], " ", x["layer"])
}

func TestADenialThatDependsOnTheConnectionNamesTheKey(t *testing.T) {
	t.Parallel()
	reads := allow("s3:GetObject", "*")
	for name, row := range map[string]struct {
		policies      []string
		isOfficeOnly  bool
		context, want string
	}{
		"an Allow needs the address":      {policies: []string{allowReadsIf(inOffice)}, want: "NEED [aws:SourceIp]"},
		"an Allow needs TLS":              {policies: []string{allowReadsIf(`{"Bool":{"aws:SecureTransport":"true"}}`)}, want: "NEED [aws:SecureTransport]"},
		"an Allow needs a version of TLS": {policies: []string{allowReadsIf(`{"NumericGreaterThan":{"s3:TlsVersion":"1.2"}}`)}, want: "NEED [s3:TlsVersion]"},
		"a request without TLS has no version": {
			policies: []string{allowReadsIf(`{"NumericGreaterThan":{"s3:TlsVersion":"1.2"}}`)}, context: `"aws:securetransport":["false"]`, want: "DENY identity",
		},
		"a request with TLS has a version": {
			policies: []string{allowReadsIf(`{"NumericGreaterThan":{"s3:TlsVersion":"1.2"}}`)}, context: `"aws:SecureTransport":["true"]`, want: "NEED [s3:TlsVersion]",
		},
		"a Deny exempts the office":             {policies: []string{reads}, isOfficeOnly: true, want: "NEED [aws:SourceIp]"},
		"the office's address is given":         {policies: []string{reads}, isOfficeOnly: true, context: `"aws:SourceIp":["203.0.113.7"]`, want: "ALLOW identity"},
		"another address is given":              {policies: []string{reads}, isOfficeOnly: true, context: `"aws:sourceip":["192.0.2.1"]`, want: "DENY service-control"},
		"no policy allows it from anywhere":     {isOfficeOnly: true, want: "DENY identity"},
		"a policy denies it from everywhere":    {policies: []string{reads, deny("s3:GetObject", "*")}, isOfficeOnly: true, want: "DENY identity"},
		"another missing key is still a denial": {policies: []string{allowReadsIf(`{"StringEquals":{"aws:UserAgent":"x"}}`)}, want: "DENY identity"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			dana, context := w.user("dana", row.policies...), `,"context":{`+row.context+`}`
			if row.isOfficeOnly {
				w.changeSettings(fmt.Sprintf(`{"guard_rails":[[%q]]}`, officeOnly))
			}
			if got := w.explainRead(w.root, "/v1/explain", `,"user":"dana"`+context); got != row.want {
				t.Errorf("an administrator gets %s, want %s", got, row.want)
			}
			if got := w.explainRead(dana, "/v1/caller/explain", context); got != row.want {
				t.Errorf("the user gets %s, want %s", got, row.want)
			}
		})
	}
}

func TestAnAllowThatDependsOnTheConnectionNamesTheKey(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	plain := strings.Replace(allowReadsIf(`{"Bool":{"aws:SecureTransport":"false"}}`), "Allow", "Deny", 1)
	dana := w.user("dana", allow("s3:*", "*"), plain)
	for request, want := range map[string]string{
		`"action":"s3:GetObject"`: "ALLOW [aws:SecureTransport]",
		`"action":"s3:PutObject"`: "ALLOW <nil>",
		`"action":"s3:GetObject","context":{"aws:SecureTransport":["true"]}`:  "ALLOW <nil>",
		`"action":"s3:GetObject","context":{"aws:SecureTransport":["false"]}`: "DENY <nil>",
	} {
		for _, x := range []map[string]any{
			w.mustJSON(w.root, "POST", "/v1/explain", `{"user":"dana","resource":"s3://payroll/a",`+request+`}`),
			w.mustJSON(dana, "POST", "/v1/caller/explain", `{"resource":"s3://payroll/a",`+request+`}`),
		} {
			if got := fmt.Sprint(x["effect"], " ", x["depends_on"]); got != want {
				t.Errorf("%s: %s, want %s", request, got, want)
			}
		}
	}
}

func TestADenialCanDependOnBothSessionAndAddress(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateRole", "RoleName", "job", "AssumeRolePolicyDocument", trustAccount(account))
	w.must(w.root, "PutRolePolicy", "RoleName", "job", "PolicyName", "p", "PolicyDocument", allowReadsIf(`{"StringEquals":{"aws:PrincipalTag/team":"hr"}}`))
	w.changeSettings(fmt.Sprintf(`{"guard_rails":[[%q]]}`, officeOnly))
	if got, want := w.explainRead(w.root, "/v1/explain", `,"role":"job"`), "NEED [aws:PrincipalTag/team aws:SourceIp]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func trustAccount(id iam.AccountID) string {
	return fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":%q},"Action":["sts:AssumeRole","sts:TagSession"]}]}`, id.Root())
}

func TestTheSameSecretKeepsItsAge(t *testing.T) {
	t.Parallel()
	const first, second, limit = "Correct-Horse-7", "Other-Horse-8", `{"key_max_age":3600}`
	ann := credentials{"ann", first, ""}
	for name, way := range map[string]struct {
		key    string
		status int // for the same secret under key_max_age
		set    func(w *world, secret string) answer
	}{
		"user secret": {"ann", 200, func(w *world, secret string) answer {
			return w.json(w.root, "PUT", "/v1/users/ann/secret-key", fmt.Sprintf(`{"secret_key":%q}`, secret))
		}},
		"mc admin user add": {"ann", 200, func(w *world, secret string) answer {
			return w.admin(w.root, "PUT", "add-user?accessKey=ann", object{"secretKey": secret, "status": "enabled"})
		}},
		"ChangePassword": {"ann", 400, func(w *world, secret string) answer {
			return w.call(ann, "ChangePassword", "OldPassword", first, "NewPassword", secret)
		}},
		"service account": {"laptop", 200, func(w *world, secret string) answer {
			return w.json(ann, "PATCH", "/v1/service-accounts/laptop", fmt.Sprintf(`{"secret_access_key":%q}`, secret))
		}},
	} {
		for _, row := range []struct {
			name, settings, secret string
			keepsAge               bool
		}{{"the same secret", limit, first, true}, {"another secret", limit, second, false}, {"without the setting", `{}`, first, false}} {
			t.Run(name+"/"+row.name, func(t *testing.T) {
				t.Parallel()
				w := newWorld(t)
				w.mustJSON(w.root, "POST", "/v1/users", fmt.Sprintf(`{"name":"ann","secret_key":%q}`, first))
				w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "p", "PolicyDocument", allow("iam:ChangePassword", "*"))
				w.mustJSON(ann, "POST", "/v1/service-accounts", fmt.Sprintf(`{"access_key_id":"laptop","secret_access_key":%q}`, first))
				w.changeSettings(row.settings)
				w.pass(40 * time.Minute)
				got, status := way.set(w, row.secret), 200
				if row.keepsAge {
					status = way.status
				}
				namesSetting := strings.Contains(fmt.Sprint(got.header, got.message), "key_max_age")
				if got.status != status || namesSetting != (row.keepsAge && !strings.HasPrefix(name, "mc ")) { // mc has no warnings
					t.Errorf("got %d %s, with the headers %v", got.status, got.body, got.header)
				}
				w.changeSettings(limit)
				w.pass(40 * time.Minute)
				if works := w.call(credentials{way.key, row.secret, ""}, "GetCallerIdentity").status == 200; works == row.keepsAge {
					t.Errorf("80 minutes after its creation, the key works: %t", works)
				}
			})
		}
	}
}

func TestTheSameSecretDoesNotConfirmAGuess(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"boss","secret_key":"Correct-Horse-7"}`)
	w.must(w.root, "PutUserPolicy", "UserName", "boss", "PolicyName", "p", "PolicyDocument", allow("*", "*"))
	w.changeSettings(`{"key_max_age":3600}`)
	// The route admits this key, but the guard keeps it from setting a secret that outlasts it.
	made := w.mustJSON(w.root, "POST", "/v1/users/boss/access-keys", fmt.Sprintf(`{"expires":%q}`, w.now().Add(time.Minute).Format(time.RFC3339)))
	temporary := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	for _, guess := range []string{"Wrong-Horse-7", "Correct-Horse-7"} {
		got := w.json(temporary, "PUT", "/v1/users/boss/secret-key", fmt.Sprintf(`{"secret_key":%q}`, guess))
		if got.status != 403 || strings.Contains(fmt.Sprint(got.header), "unchanged") {
			t.Errorf("the guess %s gets %d %s, with the headers %v", guess, got.status, got.body, got.header)
		}
	}
}

func TestErrorsNameTheSettingThatCausesThem(t *testing.T) {
	t.Parallel()
	role := []string{"RoleArn", "arn:aws:iam::" + string(account) + ":role/job", "RoleSessionName", "job"}
	for name, row := range map[string]struct {
		settings, action, seconds string
		params                    []string
		code, setting             string
		reason                    iam.Reason
	}{
		"no role":             {`{"self_assume":false}`, "AssumeRole", "900", nil, "AccessDenied", "self_assume", iam.ReasonNoSelfAssume},
		"a long own session":  {`{"max_session":900}`, "AssumeRole", "3600", nil, "ValidationError", "max_session", iam.ReasonMaxSession},
		"a long role session": {`{"max_session":900}`, "AssumeRole", "3600", role, "ValidationError", "max_session", iam.ReasonMaxSession},
		"a long token":        {`{"max_session":900}`, "GetSessionToken", "3600", nil, "ValidationError", "max_session", iam.ReasonMaxSession},
		"a short session":     {`{"min_session":3600}`, "AssumeRole", "900", nil, "ValidationError", "min_session", ""},
		"the limit of roles":  {`{"max_session":43200}`, "AssumeRole", "43201", role, "ValidationError", "", ""},
		"the usual minimum":   {`{}`, "AssumeRole", "899", nil, "ValidationError", "", ""},
	} {
		w := newWorld(t)
		w.must(w.root, "CreateRole", "RoleName", "job", "AssumeRolePolicyDocument", trustAccount(account), "MaxSessionDuration", "43200")
		w.changeSettings(row.settings)
		got := w.call(w.user("ann", allow("*", "*")), row.action, append([]string{"DurationSeconds", row.seconds}, row.params...)...)
		_, setting, _ := strings.Cut(got.message, "the setting ")
		if got.code != row.code || !strings.HasPrefix(setting, row.setting) || (setting == "") != (row.setting == "") || got.header.Get(iam.ReasonHeader) != string(row.reason) {
			t.Errorf("%s: got %s (%s): %s", name, got.code, got.header.Get(iam.ReasonHeader), got.message)
		}
	}
}

// pageSessions reads a list of sessions one at a time, and returns their keys and the decoded markers.
func (w *world) pageSessions(by credentials, query string) (keys, markers []string) {
	w.t.Helper()
	for next := ""; len(keys) < 100; {
		var page v1.Sessions
		got := w.json(by, "GET", "/v1/sessions?MaxItems=1&"+query+next, "")
		if err := json.Unmarshal([]byte(got.body), &page); err != nil || got.status != 200 {
			w.t.Fatalf("%d %s: %v", got.status, got.body, err)
		}
		for _, s := range page.Sessions {
			keys = append(keys, string(s.ID))
		}
		if page.Marker == "" {
			break
		}
		marker, _ := base64.RawURLEncoding.DecodeString(page.Marker)
		markers, next = append(markers, string(marker)), "&Marker="+page.Marker
	}
	return keys, markers
}

func TestAUsersListHasTheSessionsThatARevocationEnds(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const tenant = iam.AccountID("111111111111")
	namesake := w.tenant("app", allow("*", "*"))
	w.must(w.root, "CreateRole", "RoleName", "job", "AssumeRolePolicyDocument", trustAccount(account))
	w.must(w.root, "PutRolePolicy", "RoleName", "job", "PolicyName", "p", "PolicyDocument", allow("sts:*", "*"))
	w.must(namesake, "CreateRole", "RoleName", "guest", "AssumeRolePolicyDocument", trustAccount(account))
	assume := func(by credentials, in iam.AccountID, role string) credentials {
		return sessionOf(w.must(by, "AssumeRole", "RoleArn", fmt.Sprintf("arn:aws:iam::%s:role/%s", in, role), "RoleSessionName", "app"))
	}
	app, other := w.user("app", allow("sts:*", "*")), w.user("other", allow("sts:*", "*"))
	laptop, inRole := w.newServiceAccount(app), assume(app, account, "job")
	all := []credentials{
		sessionOf(w.must(app, "AssumeRole")), sessionOf(w.must(laptop, "AssumeRole")),
		inRole, assume(inRole, account, "job"), assume(laptop, account, "job"), assume(app, tenant, "guest"),
		sessionOf(w.must(other, "AssumeRole")), assume(other, account, "job"), assume(other, tenant, "guest"), sessionOf(w.must(namesake, "AssumeRole")),
	}
	w.repeat(10_001, func(i int) iam.Command { // more than one page of a search reads
		u, _ := w.store.View().User(account, "other")
		return iam.CreateSession{Session: iam.Session{
			Key: iam.AccessKeyID(fmt.Sprintf("ASIA0%05d", i)), Secret: iam.Sealed("s"), Kind: iam.SessionSelf, Parent: u.Ref(), ParentID: u.ID, Issued: 1, Expires: iam.At(w.now()) + 1e9,
		}}
	})

	listed, markers := w.pageSessions(w.root, "user=APP")
	if len(listed) != 6 || listed[0] != all[0].id || listed[1] != all[1].id {
		t.Fatalf("got %s, want six sessions that begin with %s and %s", listed, all[0].id, all[1].id)
	}
	for i, marker := range markers {
		if !strings.HasSuffix(marker, listed[i]) {
			t.Errorf("the marker %q does not name the last session of its page", marker)
		}
	}
	observer := w.user("observer", allow("doorward:ListSessions", "*"), deny("doorward:ListSessions", "arn:aws:iam::*:role/job"))
	if visible, _ := w.pageSessions(observer, "user=app"); !slices.Equal(visible, []string{all[0].id, all[1].id, all[5].id}) {
		t.Errorf("with a Deny for the role job, the list is %s", visible)
	}
	w.mustJSON(w.root, "POST", "/v1/sessions/revoke", `{"user":"app"}`)
	for i, s := range all {
		if isRevoked := w.call(s, "GetCallerIdentity").status != 200; isRevoked != slices.Contains(listed, s.id) {
			t.Errorf("session %d is revoked: %t, but the list is %s", i, isRevoked, listed)
		}
	}
}
