// Package turn lets a request give up its turn on a processor while it waits for other nodes.
package turn

import "context"

type key struct{}

// holder belongs to the goroutine of one request.
type holder struct {
	acquire func() (release func(), err error)
	release func() // nil while the turn is not held
}

// Take waits for a turn, and returns a context with which [Pause] finds it. On success, the caller must call end.
func Take(ctx context.Context, acquire func() (release func(), err error)) (_ context.Context, end func(), err error) {
	h := &holder{acquire: acquire}
	if h.release, err = acquire(); err != nil {
		return nil, nil, err
	}
	return context.WithValue(ctx, key{}, h), h.leave, nil
}

func (h *holder) leave() {
	if h.release != nil {
		h.release()
		h.release = nil
	}
}

// Pause gives up the turn of ctx, if it has one, until resume is called. Only the goroutine that took the turn can call Pause, and it
// must hold no lock that another request needs, because resume waits for those requests.
func Pause(ctx context.Context) (resume func()) {
	h, _ := ctx.Value(key{}).(*holder)
	if h == nil || h.release == nil {
		return func() {}
	}
	h.leave()
	return func() { h.release, _ = h.acquire() } // it fails only for a request that was canceled, which ends by itself
}
