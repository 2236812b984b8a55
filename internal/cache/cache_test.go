package cache

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/cespare/xxhash/v2"
)

func TestACollisionCostsOnlyAMiss(t *testing.T) {
	c := New[string](1 << 20)
	for _, text := range []string{"allow", "deny", "allow"} {
		if value, ok := c.Get(1, text); ok {
			t.Errorf("%s has the value %s of a colliding text", text, value)
		}
		c.Add(1, text, strings.ToUpper)
		if value, _ := c.Get(1, text); value != strings.ToUpper(text) {
			t.Errorf("%s has the value %q", text, value)
		}
	}
}

func TestAHitTakesNoLockAndDoesNotAllocate(t *testing.T) {
	c, seed := New[string](1<<20), NewSeed()
	c.Add(seed.Hash("name"), "text", strings.ToUpper)
	c.building.Lock()
	defer c.building.Unlock()
	c.Delete(seed.Hash("other")) // replication must not wait for a compilation
	c.mu.Lock()
	defer c.mu.Unlock()
	allocations := testing.AllocsPerRun(100, func() {
		if _, ok := c.Get(seed.Hash("name"), "text"); !ok {
			t.Fatal("a miss")
		}
	})
	if allocations != 0 {
		t.Errorf("%v allocations", allocations)
	}
}

func TestConcurrentMissesBuildOnce(t *testing.T) {
	c, builds := New[int](1<<20), 0
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			c.Add(1, "text", func(string) int {
				builds++
				return builds
			})
		})
	}
	all.Wait()
	if builds != 1 {
		t.Errorf("%d builds", builds)
	}
}

func TestAValueAboveTheBudgetEvictsNothing(t *testing.T) {
	c, large := New[string](1000), strings.Repeat("a", 1000)
	c.Add(1, "small", strings.ToUpper)
	value := c.Add(2, large, strings.ToUpper)
	_, hasSmall := c.Get(1, "small")
	_, hasLarge := c.Get(2, large)
	if value != strings.ToUpper(large) || !hasSmall || hasLarge {
		t.Errorf("the value has %d bytes; small is cached: %v; large is cached: %v", len(value), hasSmall, hasLarge)
	}
}

func TestConcurrentChangesReturnNoFormerValueAndStayWithinTheBudget(t *testing.T) {
	c := New[string](2000)
	var all sync.WaitGroup
	for worker := range uint64(4) {
		all.Go(func() {
			random := rand.New(rand.NewPCG(1, worker))
			for range 5000 {
				c.Delete(random.Uint64N(200))
				hash, text := random.Uint64N(20), fmt.Sprint("version ", random.IntN(3))
				value, ok := c.Get(hash, text)
				if !ok {
					value = c.Add(hash, text, strings.ToUpper)
				}
				if value != strings.ToUpper(text) {
					t.Errorf("%s has the value %s", text, value)
					return
				}
			}
		})
	}
	all.Wait()
	used := 0
	for e := c.chains[0].Load(); e != nil; e = e.next.Load() { // so small a cache has one chain
		used += entryOverhead + sizeOf(e)
	}
	if used == 0 || used != c.used || used > c.budget {
		t.Errorf("the entries have %d bytes, %d are counted, and the budget is %d", used, c.used, c.budget)
	}
}

func TestTheHashIsXXH64WithARandomSeed(t *testing.T) {
	first, second := NewSeed(), NewSeed()
	if Seed(0).Hash("name") != xxhash.Sum64String("name") || first.Hash("name") == second.Hash("name") {
		t.Error("the hash is another one, or ignores its seed")
	}
}
