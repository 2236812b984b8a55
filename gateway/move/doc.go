// Package move compares a bucket with its copy at another S3 server, and prepares that copy. It copies no objects with content.
//
// It uses the gateway's own keys, which have full access. These rules limit what a caller can gain by that:
//
//   - The store authorizes each call, and names the bucket and both servers. Only keys are taken from the client's request. The
//     permission doorward:AssignBucket exists only in the operator's account, and already allows taking over any bucket.
//   - A caller receives keys, sizes and the names of metadata, but no content and no values of metadata.
//   - The source is only read. The target is changed only while it is not served, and gets only the source's settings, folder objects, tags and locks.
//   - A target with objects or old versions is not prepared, and existing rules of a target are never replaced.
//   - Folder objects, tags, locks, and rules that lock or expire objects are applied only on request, and only while the bucket is frozen.
//   - A failed request is an error, and never counts as an empty listing or an absent setting.
package move
