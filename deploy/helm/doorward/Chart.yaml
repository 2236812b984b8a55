apiVersion: v2
name: doorward
description: Users, groups, policies and temporary credentials for any S3 server
type: application
version: 0.24.0-dev
kubeVersion: ">=1.30.0-0"
keywords: [s3, iam, sts, object-storage]
