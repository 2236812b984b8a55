package protocol

// MaxTaskResult is the maximum size in bytes of the results of one task, at all gateways of a sidecar together.
const MaxTaskResult = 960 << 10

// Task is the item of a request and of a response of TypeTask, with which a gateway works for the store. A request without an ID waits
// for the next task; the response has no ID if none arrived within two seconds. A request with an ID delivers the result of that task.
type Task struct {
	Gateway string // the address at which the gateway serves S3 clients
	ID      uint64
	Body    string // opaque to the sidecar
}

// Append appends t as one item.
func (t *Task) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.text(t.Gateway)
	w.u64(t.ID)
	w.blob(t.Body)
	w.end(item)
	return w.done(len(b), "task")
}

func (t *Task) read(r reader) error {
	*t = Task{Gateway: r.text(), ID: r.u64(), Body: r.blob()}
	return r.err("task")
}

// NextTask reads the next item of a request or response of TypeTask.
func (it *Items) NextTask(t *Task) (bool, error) { return it.next(t) }
