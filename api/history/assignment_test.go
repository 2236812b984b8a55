package history_test

import (
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/store/storetest"
)

func TestAnAssignmentIsNotTheCreationOfABucket(t *testing.T) {
	s := storetest.New(t, storetest.Config{})
	assignment, err := client.Change(t.Context(), s.Admin, v1.AssignBucket, v1.Owner{Account: iam.FirstAccount}, v1.BucketName.Is("archive"))
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := client.Do(t.Context(), s.Admin, v1.Undo, v1.ChangesToUndo{Changes: []string{assignment.RequestID}}); err != nil {
		t.Fatal(err)
	}
	if b, exists := s.Cluster.View().Bucket("archive"); exists {
		t.Errorf("the bucket still has the record %+v", b)
	}
}
