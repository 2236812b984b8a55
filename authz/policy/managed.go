package policy

import (
	"encoding/json"
	"strings"
)

// Managed are the built-in policies under ARNs of AWS, arn:aws:iam::aws:policy/NAME. Those
// with a name of AWS's say what AWS's say about the calls that there are here, and nothing
// of Doorward's own.
var Managed = []Builtin{
	managed("AdministratorAccess", "Every action of IAM, STS and S3.",
		rule{"iam:* s3:* sts:*", "*"}),
	managed("AmazonS3FullAccess", "Every S3 action on every bucket and object.",
		rule{"s3:*", "*"}),
	managed("AmazonS3ReadOnlyAccess", "Read and list every bucket and object; change nothing.",
		rule{"s3:Get* s3:List*", "*"}),
	managed("IAMFullAccess", "Every action of IAM.",
		rule{"iam:*", "*"}),
	managed("IAMReadOnlyAccess", "Read everything of IAM and simulate policies; change nothing.",
		rule{"iam:GenerateCredentialReport iam:Get* iam:List* iam:Simulate*", "*"}),
	managed("IAMUserChangePassword", "Change one's own secret key.",
		rule{"iam:ChangePassword", oneself},
		rule{"iam:GetAccountPasswordPolicy", "*"}),
	managed("access-auditor", "Find out who can, could and did access data. Read identities, bucket policies and the logs, but no objects; change nothing.",
		rule{"doorward:AnalyzeTraffic doorward:Describe* doorward:Get* doorward:List* doorward:ReadAccountAudit doorward:ReadAudit doorward:SearchAccessLog " +
			"iam:GenerateCredentialReport iam:Get* iam:List* iam:Simulate* s3:GetBucketPolicy sts:GetAccessKeyInfo", "*"}),
	managed("administrator", "Every action of IAM, STS, S3 and Doorward itself.",
		rule{"doorward:* iam:* s3:* sts:*", "*"}),
	managed("auditor", "Read identities, the audit log and objects; change nothing. No access log, export or policy suggestions.",
		rule{"doorward:Describe* doorward:Get* doorward:List* doorward:ReadAccountAudit doorward:ReadAudit iam:GenerateCredentialReport iam:Get* iam:List* iam:Simulate* s3:Get* s3:List* sts:GetAccessKeyInfo", "*"}),
	managed("self-service", "Manage one's own access keys, secret key and service accounts.",
		rule{"doorward:CreateServiceAccount doorward:DeleteServiceAccount doorward:GetServiceAccount doorward:ListServiceAccounts doorward:UpdateServiceAccount " +
			"iam:ChangePassword iam:CreateAccessKey iam:DeleteAccessKey iam:GetAccessKeyLastUsed iam:GetUser iam:ListAccessKeys iam:UpdateAccessKey", oneself}),
}

// rule allows actions on resources, each separated by spaces.
type rule struct{ actions, resources string }

// oneself is the caller, whatever path the user has. A name is that of one user, also under another path.
const oneself = "arn:aws:iam::*:user/${aws:username} arn:aws:iam::*:user/*/${aws:username}"

func managed(name, description string, rules ...rule) Builtin {
	type statement struct {
		Effect   string
		Action   []string
		Resource any
	}
	document := struct {
		Version   string
		Statement []statement
	}{Version: Version2012}
	for _, r := range rules {
		s := statement{"Allow", strings.Fields(r.actions), r.resources}
		if on := strings.Fields(r.resources); len(on) > 1 {
			s.Resource = on
		}
		document.Statement = append(document.Statement, s)
	}
	text, err := json.MarshalIndent(document, "", "  ")
	if err != nil {
		panic(err) // texts alone
	}
	return Builtin{name, description, string(text)}
}
