package store

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

func TestEnrolledSidecarsThatNoNodeReportsAreNamed(t *testing.T) {
	enrolments := []*iam.Enrolment{
		{ID: "1", Kind: iam.MemberSidecar, Name: "near", Used: 1},
		{ID: "2", Kind: iam.MemberSidecar, Name: "near", Used: 1}, // another host of the same name
		{ID: "3", Kind: iam.MemberSidecar, Name: "far", Used: 1},
		{ID: "5", Kind: iam.MemberSidecar, Name: "unused"},
		{ID: "6", Kind: iam.MemberNode, Name: "node", Used: 1},
	}
	until := time.Unix(1000, 0)
	var got []string
	for _, s := range appendUnseen([]nodeapi.Sidecar{{Name: "near", Enrolment: "1"}}, slices.Values(enrolments), until) {
		got = append(got, fmt.Sprint(s.Name, s.Enrolment, " ", s.Serves && s.Until.Equal(until)))
	}
	if want := []string{"far3 true", "near1 false", "near2 true"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRecordedSidecarsThatNoNodeReportsAreNamed(t *testing.T) {
	recorded, until := []*iam.Follower{{Name: "far"}, {Name: "near"}}, time.Unix(1000, 0)
	got := appendUnenrolled([]nodeapi.Sidecar{{Name: "near"}}, slices.Values(recorded), until)
	if len(got) != 2 || got[1].Name != "far" || !got[1].Serves || !got[1].Until.Equal(until) {
		t.Errorf("got %+v, want near once, and far as serving", got)
	}
}
