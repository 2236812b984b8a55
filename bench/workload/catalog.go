package workload

import "fmt"

var tablePolicy = joinStatements(
	`{"Effect":"Allow","Action":["s3:PutObject","s3:DeleteObject"],"Resource":"arn:aws:s3:::warehouse/%[1]s/*"}`,
	`{"Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::warehouse","Condition":{"StringLike":{"s3:prefix":"%[1]s/*"}}}`,
	`{"Effect":"Allow","Action":"s3:GetBucketLocation","Resource":"arn:aws:s3:::warehouse"}`,
	`{"Effect":"Allow","Action":"s3:Get*","Resource":"arn:aws:s3:::warehouse/%[1]s/*"}`)

// TablePolicy returns a session policy of four statements, with which a data catalog limits a session to one table.
func TablePolicy(table string) string { return fmt.Sprintf(tablePolicy, table) }
