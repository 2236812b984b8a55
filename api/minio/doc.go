// Package minio implements the identity part of MinIO's admin API, so that `mc admin`, the
// Terraform provider aminueza/minio and scripts written for MinIO can manage Doorward.
//
// [Find] returns the call for a request. [Call.Run] translates it into calls of Doorward's own APIs,
// which package api provides as a [Doorward]; these enforce permissions, validation and quotas. Bodies
// with secrets are encrypted with the caller's secret key; see [Open] and [Seal].
//
// Sources: MinIO's documentation of mc admin; for the encryption minio-py (Apache-2.0),
// minio/crypto.py.
package minio
