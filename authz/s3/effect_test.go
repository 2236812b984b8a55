package s3

import (
	"slices"
	"strings"
	"testing"
)

// attributeWrites are the only writes to an object that store no content. The gateway does not check their headers as it
// checks those of an upload, and quotas do not count them.
var attributeWrites = []Operation{
	OpPutObjectAcl, OpPutObjectAnnotation, OpDeleteObjectAnnotation, OpUpdateObjectEncryption, OpPutObjectLegalHold, OpPutObjectRetention,
	OpPutObjectTagging, OpDeleteObjectTagging, OpRestoreObject,
}

func needsAny(op *row, actions ...Action) bool {
	return slices.ContainsFunc(op.actions, func(a Action) bool { return slices.Contains(actions, a) })
}

func needsOnlyReads(op *row) bool {
	return !slices.ContainsFunc(op.actions, func(a Action) bool {
		return !strings.HasPrefix(a.Name(), "s3:Get") && !strings.HasPrefix(a.Name(), "s3:List")
	})
}

func writesContent(o Operation, op *row) bool {
	isWrite := (op.method == "PUT" || op.method == "POST") && !needsOnlyReads(op)
	return isWrite && (op.scope == onObject || needsAny(op, PutObject)) && !slices.Contains(attributeWrites, o)
}

// The rest of a row follows from the S3 API reference, and is tested against it. So it shows what the operation does.
func TestTheDeclaredEffectsMatchTheRestOfTheRow(t *testing.T) {
	for o := Operation(1); o < NumOperations; o++ {
		op := &operations[o]
		stores := writesContent(o, op)
		beginsOrCompletesUpload := op.method == "POST" && (op.sub == pUploads || op.sub == pUploadID)
		deletes := needsAny(op, DeleteObject, DeleteBucket)
		for _, rule := range []struct {
			name     string
			effect   Effect
			applies  bool
			evidence string
		}{
			{"Reads", Reads, needsOnlyReads(op), "need only Get and List actions"},
			{"ListsKeys", ListsKeys, op.method == "GET" && needsAny(op, ListBucket, ListBucketVersions, ListBucketMultipartUploads), "are a GET with a ListBucket action"},
			{"CreatesBucket", CreatesBucket, needsAny(op, CreateBucket), "need s3:CreateBucket"},
			{"one of the Stores effects", Stores, stores, "write to an object, and are not in attributeWrites"},
			{"StoresBody", StoresBody, stores && op.extra&copySource == 0 && !beginsOrCompletesUpload, "store content, have no copy source, and neither begin nor complete a multipart upload"},
			{"StoresCopy", StoresCopy, op.extra&copySource != 0, "have a copy source"},
			{"StoresMetadata", StoresMetadata, stores && op.sub != pUploadID, "store content, and do not continue a multipart upload"},
			{"StoresObject", StoresObject, stores && op.creation != "false", "store content, unless s3:ObjectCreationOperation is false"},
			{"Deletes", Deletes, deletes, "need s3:DeleteObject or s3:DeleteBucket"},
			{"AbortsUpload", AbortsUpload, needsAny(op, AbortMultipartUpload), "need s3:AbortMultipartUpload"},
			{"Configures", Configures, !needsOnlyReads(op) && !stores && !deletes && !needsAny(op, CreateBucket, AbortMultipartUpload), "neither read, store, create nor delete"},
			{"WritesElsewhere", WritesElsewhere, op.method != "DELETE" && needsAny(op, PutBucketLogging, PutReplicationConfiguration, PutInventoryConfiguration,
				PutAnalyticsConfiguration, RestoreObject), "set up logging, replication, an inventory, analytics or a restore"},
		} {
			switch declared := o.Has(rule.effect); {
			case rule.applies && !declared:
				t.Errorf("%s does not declare %s in operation.go. That effect belongs to the operations that %s.", op.name, rule.name, rule.evidence)
			case !rule.applies && declared:
				t.Errorf("%s declares %s in operation.go. That effect belongs only to the operations that %s.", op.name, rule.name, rule.evidence)
			}
		}
	}
}

func TestAStoringOperationNeedsThePermissionsForItsHeaders(t *testing.T) {
	for o := Operation(1); o < NumOperations; o++ {
		switch op := &operations[o]; {
		case o.Has(StoresMetadata) && op.extra&newObject != newObject:
			t.Errorf("%s stores metadata, so its row needs extra: newObject. Otherwise a caller can set an ACL, tags or a lock without the permission.", op.name)
		case o.Has(StoresObject) && op.extra&comparison == 0:
			t.Errorf("%s stores an object, so its row needs extra: comparison. Otherwise If-Match reveals an object to a caller who cannot read it.", op.name)
		}
	}
}

func TestEveryOperationDeclaresWhetherItCanBeRepeated(t *testing.T) {
	for o := Operation(1); o < NumOperations; o++ {
		switch {
		case o.Has(Repeatable) == o.Has(NotRepeatable):
			t.Errorf("%s must declare either Repeatable or NotRepeatable in operation.go", o.Name())
		case o.Has(Repeatable) && o.Has(Stores):
			t.Errorf("%s is declared as Repeatable, but stores content: a second request could store another version, or replace a newer object", o.Name())
		case o.Has(Repeatable) && operations[o].method == "POST" && !o.Has(Reads|Deletes):
			t.Errorf("%s is declared as Repeatable, but a POST that neither reads nor deletes is not idempotent", o.Name())
		}
	}
}

func TestAnUnknownOperationHasNoEffect(t *testing.T) {
	for _, o := range []Operation{0, NumOperations} {
		if o.Has(^Effect(0)) {
			t.Errorf("operation %d has an effect", o)
		}
	}
}
