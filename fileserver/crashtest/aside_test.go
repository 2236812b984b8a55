//go:build linux

package crashtest

import "testing"

// collide uploads a key after another, of which one is a folder of the other. The shared mode gets an ordinary upload.
func (w *worker) collide(first, second string) change {
	for _, key := range []string{"both", "both/deep/file", "both/deep/", "both/"} {
		for len(w.acknowledged.objects[key]) > 0 {
			w.do(w.removeVersionOf(key, 0))
		}
	}
	if w.isShared {
		return w.put(w.key(), false)
	}
	w.do(w.put(w.existingKey(first), true))
	return w.put(second, false)
}

var collisions = []operation{
	{"upload below a file", func(w *worker) change { return w.collide("both", "both/deep/file") }},
	{"upload beside a folder", func(w *worker) change { return w.collide("both/deep/file", "both") }},
	{"new folder below a file", func(w *worker) change { return w.collide("both", "both/deep/") }},
	{"folder object with the name of a file", func(w *worker) change { return w.collide("both", "both/") }},
	{"file with the name of a folder object", func(w *worker) change { return w.collide("both/", "both") }},
	{"overwrite beside a folder", func(w *worker) change {
		w.do(w.collide("both", "both/deep/file"))
		return w.put("both", false)
	}},
	{"restoration beside a folder", func(w *worker) change {
		w.do(w.collide("both", "both/deep/file"))
		return w.removeVersionOf("both", 0)
	}},
}

func TestCollidingKeysSurviveACutAtEachStep(t *testing.T) {
	forEachVersionSetup(t, func(t *testing.T, h *host, w *worker) {
		for _, op := range collisions {
			h.cutAtEachSync(w, op, w.check)
		}
	})
}
