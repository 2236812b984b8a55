package cluster

import (
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// TestAnyNodeTellsHowMuchIsInABucket, whichever of them the host follows that has measured it.
func TestAnyNodeTellsHowMuchIsInABucket(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.cluster(3)
	here, there := w.nodes[0], w.nodes[1]
	conn, err := w.follow(here)
	if err != nil {
		t.Fatal(err)
	}
	measured := iam.Stored{Bucket: "photos", Account: iam.FirstAccount, Bytes: 7, Objects: 2, At: 5}
	tell := func(all ...iam.Stored) {
		t.Helper()
		told, err := wire.AppendFrame(nil, wire.Usage{Stored: all})
		if err == nil {
			_, err = conn.Write(told)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	tell(measured)
	w.until("the node knows", func() bool { got, _ := here.Stored("photos"); return got == measured })
	tell(iam.Stored{Bucket: "photos"}, iam.Stored{Bucket: "never measured"}) // as a sidecar asks after a start
	for frames := wire.NewFrameReader(conn); ; {
		frame, err := frames.Read()
		if err != nil {
			t.Fatal(err)
		}
		if answer, is := frame.(wire.Usage); is {
			if !slices.Equal(answer.Stored, []iam.Stored{measured}) {
				t.Errorf("the node answers %+v", answer.Stored)
			}
			break
		}
	}

	asked := map[string]iam.Time{}
	there.PullBucketSizes(t.Context(), asked)
	if got, _ := there.Stored("photos"); got != measured {
		t.Errorf("the other node knows %+v", got)
	}
}
