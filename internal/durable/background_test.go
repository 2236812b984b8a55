package durable

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyTheNewestWriteFollowsOneThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b Background
		var written []int
		write := func(n int, takes time.Duration) {
			b.Run(func() {
				time.Sleep(takes)
				written = append(written, n)
			})
		}
		write(1, time.Millisecond)
		if len(written) != 1 {
			t.Error("the caller has not waited for a healthy disk")
		}
		write(2, time.Minute)
		write(3, 0)
		write(4, 0)
		time.Sleep(time.Hour)
		synctest.Wait()
		if want := []int{1, 2, 4}; !slices.Equal(written, want) {
			t.Errorf("written: %v, want %v", written, want)
		}
	})
}
