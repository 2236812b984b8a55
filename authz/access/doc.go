// Package access determines which principals can read, write, delete, list and administer a bucket, or the objects under a
// prefix.
//
// A [Question] is evaluated for one caller at a time. The decision engine runs on samples: one object for each class of
// objects under the prefix that the caller's policies distinguish. Condition keys that only a real request has remain
// undetermined (open).
package access
