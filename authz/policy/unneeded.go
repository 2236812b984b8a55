package policy

import (
	"slices"
	"strings"
)

// This file lists what exists at AWS or MinIO, and concerns no request here. A Deny on it withholds nothing, so it leaves nothing open.

// unneededActions are the actions on buckets and objects, in lower case, of MinIO's own requests and of AWS's own replication.
var unneededActions = strings.Fields(`s3:forcedeletebucket s3:headbucket s3:listenbucketnotification s3:listennotification s3:putobjectfanout
s3:resetbucketreplicationstate s3:allowvendedlogdeliveryforresource s3:getobjectversionannotationforreplication
s3:getobjectversionforreplication s3:initiatereplication s3:objectowneroverridetobucketowner s3:replicateobjectannotation`)

// isNeeded reports whether a request may need an S3 action, or the action that it misspells.
func isNeeded(action string) bool {
	return action == listAllBuckets || levels[action] != OnAccount && !slices.Contains(unneededActions, strings.ToLower(action))
}

// unneededKeys are the condition keys, in lower case, of features that IAM, STS and S3 have only at AWS.
var unneededKeys = strings.Fields(`
iam:accountpropertynamespaces iam:associatedresourcearn iam:awsservicename iam:delegationduration iam:delegationrequestowner
iam:fido-certification iam:fido-fips-140-2-certification iam:fido-fips-140-3-certification iam:notificationchannel
iam:organizationspolicyid iam:passedtoservice iam:registersecuritykey iam:requestsigninsessionduration iam:roletemplatearn
iam:servicespecificcredentialagedays iam:servicespecificcredentialservicename iam:templatearn s3:accessgrantscope
s3:accessgrantslocationscope s3:existingjoboperation s3:existingjobpriority s3:jobsuspendedcause s3:requestjoboperation
s3:requestjobpriority sts:awsservicename sts:identitytokenaudience sts:requestcontextproviders sts:signingalgorithm sts:taskpolicyarn`)

// otherServices are the other services of AWS that have condition keys (service authorization reference). Any further prefix, such as
// jwt or keycloak, is probably meant for callers here.
var otherServices = strings.Fields(`
a4b account acm acm-pca agent-registry agentaccess-mcp aidevops airflow amplifyuibuilder aoss apigateway application-autoscaling
apprunner appstream appsync arc-zonal-shift artifact autoscaling aws-external-anthropic aws-marketplace backup batch bedrock
bedrock-agentcore bedrock-mantle billingconductor cases cleanrooms-ml cloud9 cloudformation cloudshell cloudwatch codebuild codecommit
codeconnections codestar codestar-connections codestar-notifications cognito-identity comprehend compute-optimizer config connect
dataexchange datapipeline datazone dax deadline devops-guru dms drs ds-data dsql dynamodb ebs ec2 ec2-instance-connect ec2messages ecr
ecr-public ecs eks elasticache elasticbeanstalk elasticfilesystem elasticloadbalancing elasticmapreduce emr-containers events
execute-api fis fsx gameliftstreams geo glacier glue groundstation health identitystore imagebuilder iot iotanalytics iotevents
iotfleetwise iotjobsdata iotmanagedintegrations iotsitewise iottwinmaker iotwireless kafka kinesis kms lakeformation lambda lex
license-manager logs lookoutequipment mediaconvert medical-imaging memorydb mgh mgn mpa neptune-db neptune-graph networkmanager nimble
oam observabilityadmin organizations partnercentral partnercentral-account-management payment-cryptography pi proton q qapps qbusiness
qldb quicksight ram rbin rds redshift redshift-data redshift-serverless refactor-spaces resource-explorer-2 route53
route53-recovery-cluster route53profiles rtbfabric s3-object-lambda s3-outposts s3express s3files s3tables s3vectors sagemaker
secretsmanager securityhub serverlessrepo servicecatalog servicediscovery servicequotas ses signer signin sns ssm ssmmessages sso
states swf synthetics timestream-influxdb transcribe transfer user-subscriptions vpc-lattice vpc-lattice-svcs wafv2 wellarchitected
wisdom workmail workspaces xray`)
