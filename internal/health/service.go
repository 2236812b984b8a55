package health

// The conditions of certificates, directories, identity providers, offboarding, bucket policies and access requests.
var (
	CertificateExpiring = declare(Condition{
		Code: "certificate_expiring", Component: Certificate, Severity: Warning,
		Title:   "A certificate expires soon",
		Summary: "New connections will fail.",
		Remedy:  "Replace it. If it should renew automatically, the log of its process reports why it does not.",
	})
	CertificateExpired = declare(Condition{
		Code: "certificate_expired", Component: Certificate, Severity: Outage,
		Title:   "A certificate has expired",
		Summary: "New connections fail.",
		Remedy:  "Replace it.",
	})
	DirectoryFailing = declare(Condition{
		Code: "ldap_directory_failing", Component: Directory, Severity: Warning,
		Title:   "The LDAP directory cannot be queried",
		Summary: "Sign-ins fail, and users who leave keep their access.",
		Remedy:  "Check the directory, the network to it, and the password of the lookup account.",
	})
	DirectoryCheckIncomplete = declare(Condition{
		Code: "ldap_check_incomplete", Component: Directory, Severity: Warning,
		Title:   "The check of LDAP users has a problem",
		Summary: "Changes in the directory may not take effect.",
		Remedy:  "Fix the cause, which the log of the leader also reports. The check runs every ten minutes.",
	})
	DirectoryUsersSuspended = declare(Condition{
		Code: "ldap_users_suspended", Component: Directory, Severity: Outage,
		Title:   "LDAP users are suspended",
		Summary: "Their service accounts and sessions do not work.",
		Remedy:  "Check the directory, the network to it, and the password and permissions of the lookup account. Then run the check.",
		Command: "doorward ldap check",
	})
	DirectoryHeldBack = declare(Condition{
		Code: "ldap_suspensions_held_back", Component: Directory, Severity: Warning,
		Title:   "A mass suspension of LDAP users is held back",
		Summary: "Their service accounts work until the deadline, also if the users have left.",
		Remedy:  "List the users. Then repair the directory, relink the users, or confirm the suspensions.",
		Command: "doorward ldap check",
	})
	DirectoryNameConflict = declare(Condition{
		Code: "ldap_name_conflict", Component: Directory, Severity: Warning,
		Title:   "The name of an LDAP user belongs to another entry",
		Summary: "That entry has no service accounts and cannot request access.",
		Remedy:  "Relink the user if the entry is the same person. If it is a new person, delete the earlier user.",
		Command: "doorward ldap relink --all --dry-run",
	})
	DirectoryAttributeUnreadable = declare(Condition{
		Code: "ldap_attribute_unreadable", Component: Directory, Severity: Warning,
		Title:   "An attribute of LDAP users cannot be read",
		Summary: "The check cannot confirm that these users still have access.",
		Remedy:  "Allow the lookup account to read the attribute.",
	})
	DirectorySettingsDiffer = declare(Condition{
		Code: "ldap_settings_differ", Component: Directory, Severity: Warning,
		Title:   "The nodes have different LDAP settings",
		Summary: "Sign-ins and checks depend on the node that runs them.",
		Remedy:  "Give all nodes the same bases, filters, attributes and policies in the settings ldap.*, and restart those that changed.",
	})
	ProviderFailing = declare(Condition{
		Code: "identity_provider_failing", Component: Provider, Severity: Warning,
		Title:   "Requests to an identity provider fail",
		Summary: "Its users may be unable to sign in.",
		Remedy:  "Check the provider, its certificate, the network to it, and the client secret. Then list the providers, or test the sign-in.",
		Command: "doorward oidc list",
	})
	FollowUpFailing = declare(Condition{
		Code: "follow_up_failing", Component: Offboarding, Severity: Warning,
		Title:   "A follow-up step of a change keeps failing",
		Summary: "Access that should have ended may still work.",
		Remedy:  "Raise the limit that the record exceeds, or delete the record. The leader repeats the step every five minutes.",
	})
	SCIMUnmatched = declare(Condition{
		Code: "scim_matches_no_user", Component: Offboarding, Severity: Note,
		Title:   "SCIM ends no SSO access",
		Summary: "Users whom the identity provider disables keep their sessions and service accounts.",
		Remedy:  "At the identity provider, map externalId to the claim sub of the user's tokens, or to objectId in Entra ID.",
	})
	DenyCannotMatch = declare(Condition{
		Code: "deny_cannot_match", Component: BucketPolicies, Severity: Note, IsPerCaller: true,
		Title:   "A Deny in a bucket policy cannot match",
		Summary: "Requests that it should deny may be allowed.",
		Remedy:  "Show the warnings of each bucket, and correct its policy.",
		Command: "doorward bucket show {arg}",
	})
	AccessRequestsWaiting = declare(Condition{
		Code: "access_requests_waiting", Component: AccessRequests, Severity: Warning, IsPerCaller: true,
		Title:   "Access requests are waiting",
		Summary: "The users who made them have no access yet.",
		Remedy:  "Approve or deny them.",
		Command: "doorward request list",
	})
)

// Unrecognized stands for a problem that a process of another release reports. For a node, the status names that component.
var Unrecognized = declare(Condition{
	Code: "unrecognized_problem", Component: Gateway, Severity: Warning, QuotesError: true,
	Title:   "A process of another release reports a problem",
	Summary: "This release does not know the condition.",
	Remedy:  "Follow the message of the process, and finish the upgrade.",
})
