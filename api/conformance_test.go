package api

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/api/oidc"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// deviations are the cases of versitygw's conformance client in which Doorward
// answers otherwise on purpose, by the reason.
var deviations = map[string][]string{
	`AWS names an explicit deny as such: "with an explicit deny in an identity-based policy"`: {
		"IAMAccessControl_ActionExplicitDenySubsetOfWildcardAllow",
		"IAMAccessControl_ConditionAllowAndDenyBothMatchDenyWins",
		"IAMAccessControl_ConditionIpAddressExplicitDenyOverridesBroaderAllow",
		"IAMAccessControl_ExplicitDenyOverridesAllow",
		"IAMAccessControl_MultipleInlinePoliciesExplicitDenyWins",
		"IAMAccessControl_NotActionDenyBlocksEverythingExceptExcluded",
		"IAMAccessControl_NotResourceExcludesTarget",
		"IAMAccessControl_ResourceExplicitDenyOverridesBroaderAllow",
		"IAMAccessControl_UserInlinePolicyWorkflow",
	},
	`a malformed policy is answered with the place, what was wrong and what would be right`: {
		"IAMAssumeRoleWithWebIdentity_session_policy_invalid",
		"IAMCreateRole_non_ascii_assume_role_policy_document",
		"IAMCreateRole_trust_policy_document_grammar",
		"IAMPutRolePolicy_malformed_policy_document",
		"IAMPutRolePolicy_non_ascii_policy_document",
		"IAMPutRolePolicy_principal_not_allowed",
		"IAMPutUserPolicy_malformed_policy_document",
		"IAMPutUserPolicy_non_ascii_policy_document",
		"IAMPutUserPolicy_principal_not_allowed",
		"IAMUpdateAssumeRolePolicy_non_ascii_policy_document",
		"IAMUpdateAssumeRolePolicy_trust_policy_document_grammar",
	},
	`access key ids have 20 characters, as AWS's have; the client wants 21`: {
		"IAMCreateAccessKey_infers_caller_user_name",
		"IAMCreateAccessKey_success",
		"IAMListAccessKeys_pagination",
		"IAMListAccessKeys_success",
	},
	`the limit of a policy is one setting, 2,048 bytes, for every kind of entity`: {
		"IAMPutRolePolicy_limit_exceeded",
	},
	`who creates something with tags needs the permission to tag it, too, as in AWS`: {
		"IAMAccessControl_ConditionRequestTagOnCreateUser",
	},
	`PolicyArns are implemented`: {
		"IAMAssumeRoleWithWebIdentity_policy_arns_rejected",
	},
	`AWS collects the violations of one request; the client wants the first alone`: {
		"IAMAssumeRoleWithWebIdentity_missing_role_arn",
	},
	`every x-amz-* header that is sent has to be signed, so that nobody on the way adds one`: {
		"IAMAuth_unsigned_non_required_header",
	},
	`SignatureDoesNotMatch has status 403, as in the lists of common errors`: {
		"IAMAuth_credentials_incorrect_service",
		"IAMAuth_credentials_invalid_date",
		"IAMAuth_date_mismatch",
		"IAMGetCallerIdentity_incorrect_service_scope",
		"IAMQueryAuth_credentials_incorrect_service",
		"IAMQueryAuth_credentials_invalid_date",
		"IAMQueryAuth_date_mismatch",
	},
	`the root lists and changes its own access keys, as in AWS`: {
		"IAMCreateAccessKey_missing_user_name",
		"IAMDeleteAccessKey_missing_user_name",
		"IAMListAccessKeys_missing_user_name",
		"IAMUpdateAccessKey_missing_user_name",
	},
	`to delete a provider that is gone is no error (IAM API reference)`: {
		"IAMDeleteOpenIDConnectProvider_non_existing",
		"IAMDeleteOpenIDConnectProvider_not_idempotent",
	},
	`what a role allows is told only to who proves that it trusts them`: {
		"IAMAssumeRoleWithWebIdentity_duration_exceeds_role_max",
	},
	`a token that no provider has signed does not show whether a role exists`: {
		"IAMAccessControl_TrustPolicyExplicitDenyStatement",
		"IAMAccessControl_TrustPolicyNonFederatedPrincipalsIgnored",
		"IAMAssumeRoleWithWebIdentity_explicit_deny",
		"IAMAssumeRoleWithWebIdentity_no_matching_principal",
		"IAMAssumeRoleWithWebIdentity_nonexistent_role",
		"IAMAssumeRoleWithWebIdentity_role_arn_path_mismatch",
	},
	`a provider that cannot be reached is answered with the reason`: {
		"IAMCreateOpenIDConnectProvider_thumbprint_autofetch_communication_error",
	},
	`an LDAP user's name can contain a space, so such a name is looked up`: {
		"IAMListUserTags_invalid_user_name",
		"IAMTagUser_invalid_user_name",
		"IAMUntagUser_invalid_user_name",
	},
	`an issuer may have a port`: {
		"IAMCreateOpenIDConnectProvider_invalid_url",
	},
	`a refusal of a policy that is too large names the setting that can allow it`: {
		"IAMPutUserPolicy_limit_exceeded",
	},
	`a wrong region is answered with the right one`: {
		"IAMAuth_credentials_incorrect_region",
		"IAMQueryAuth_credentials_incorrect_region",
	},
	`an unknown algorithm is answered in the same words in a header and in a URL`: {
		"IAMQueryAuth_ECDSA_not_supported",
		"IAMQueryAuth_unsupported_algorithm",
	},
}

// unordered are the cases that hold or not by the names that the client draws, or by the
// second in which it runs. Users and roles are in order of names ignoring case, as names
// compare, and access keys are in order of their creation; the client expects order of bytes.
var unordered = []string{"IAMListUsers_", "IAMListRoles_", "IAMListAccessKeys_"}

// TestConformance runs the IAM cases of versitygw v1.8.0's own test client, named
// by DOORWARD_VERSITYGW, against the API. Source: https://github.com/versity/versitygw,
// "versitygw test iam".
func TestConformance(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	client := os.Getenv("DOORWARD_VERSITYGW")
	if client == "" {
		t.Skip("DOORWARD_VERSITYGW does not name a versitygw binary")
	}
	// The client names providers at example.com, which nobody is to ask.
	nobody := &oidc.Verifier{Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("not asked") }}
	unused := &told{LastUses: nodeapi.LastUses{Of: func(iam.Ref) map[string]iam.Day { return nil }}}
	w := newWorldAs(t, call.Config{StrictRegion: true, Now: time.Now, Identity: nobody, Activity: unused})
	run := exec.Command(client, "test", "-a", w.root.id, "-s", w.root.secret, "-e", w.http.URL, "iam")
	run.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "AWS_") })
	output, err := run.CombinedOutput()
	passed, failed := tally(output)
	t.Logf("passed %d, failed %d (%v)", passed, len(failed), err)
	if passed+len(failed) < 480 {
		t.Errorf("only %d cases ran", passed+len(failed))
	}
	for reason, names := range deviations {
		for _, name := range names {
			if _, ok := failed[name]; !ok {
				t.Errorf("%s is listed as a deviation (%s) and passes", name, reason)
			}
			delete(failed, name)
		}
	}
	for name, why := range failed {
		if !slices.ContainsFunc(unordered, func(p string) bool { return strings.HasPrefix(name, p) && strings.Contains(why, "sorted") }) {
			t.Errorf("%s: %s", name, why)
		}
	}
}

// tally reads the client's report: lines of colour codes, PASS or FAIL, and the
// name of the case.
func tally(output []byte) (passed int, failed map[string]string) {
	failed = map[string]string{}
	lines := bufio.NewScanner(bytes.NewReader(output))
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		line := lines.Text()
		if _, rest, ok := strings.Cut(line, "FAIL \x1b[0m"); ok {
			name, why, _ := strings.Cut(rest, ": ")
			failed[name] = why
		}
		if strings.Contains(line, "PASS ") {
			passed++
		}
	}
	return passed, failed
}
