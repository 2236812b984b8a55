package s3

// Effect is a set of things that an operation does. Quotas, the access log and the gateway's guards select operations by
// their effects, so a new operation gets the checks of those that do the same.
type Effect uint16

const (
	// Reads means that the operation changes nothing.
	Reads Effect = 1 << iota
	// ListsKeys means that the response has the keys of a bucket, selected by a prefix and a start position.
	ListsKeys
	// Configures means that the operation changes a bucket's settings, or an attribute of an object, such as its tags.
	Configures
	// WritesElsewhere means that the body can name buckets to which the server then writes with its own permissions:
	// logs, replicas, inventories, or the results of a query on an archive.
	WritesElsewhere
	// CreatesBucket means that the operation creates a bucket.
	CreatesBucket
	// StoresBody means that the body is the content of an object or a part.
	StoresBody
	// StoresCopy means that the content of an object or a part comes from a copy source.
	StoresCopy
	// StoresMetadata means that the headers describe a new object: its tags, lock and encryption.
	StoresMetadata
	// StoresObject means that the operation creates or replaces the object with the key.
	StoresObject
	// Deletes means that the operation deletes objects, versions or a bucket.
	Deletes
	// AbortsUpload means that the operation deletes the parts of a multipart upload.
	AbortsUpload
	// Repeatable means that a proxy can send the request again although the server may have received it.
	Repeatable
	// NotRepeatable means that only the client can decide to send the request again. Each operation declares either this
	// or Repeatable.
	NotRepeatable

	// Stores has the effects of uploads and copies.
	Stores = StoresBody | StoresCopy | StoresMetadata | StoresObject
)

// Has reports whether the operation has at least one of the effects.
func (o Operation) Has(effects Effect) bool {
	return o < NumOperations && operations[o].effect&effects != 0
}
