// Package middleware adds IAM and STS to an S3 server that is an [http.Handler]. [Serve] runs Doorward's gateway in the server's process.
//
// The handler receives only allowed requests, rebuilt in path style, with decoded bodies. They have the client's RemoteAddr,
// Traceparent and Tracestate, and the context values of the server and the connection. Follow two rules:
//   - Replace an object only after reading its whole body without an error. A wrong signature or checksum fails the last read.
//   - Implement or reject the core operations, which include CopyObject and UploadPartCopy, and those in [Config.Supports].
//     HeadBucket, HeadObject, ListObjects, ListObjectsV2 and ListBuckets are required, because the middleware itself sends them.
package middleware
