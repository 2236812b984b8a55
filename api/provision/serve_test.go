package provision

import (
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam/state"
)

type storeWithView struct {
	nodeapi.Store
	view *state.View
}

func (s storeWithView) View() *state.View { return s.view }

// The previous change has ended after this call had read its view, so the call does not wait.
func TestAChangeOfAGroupSeesThePreviousChange(t *testing.T) {
	before := state.Empty()
	node := new(call.Node)
	node.Store = storeWithView{view: before.Apply(1, nil)}
	r := &request{Call: new(call.Call), server: New(node)}
	r.Node, r.View = node, before
	if _, err := oneAtATime(func(*request) (response, error) { return response{}, nil })(r); err != nil || r.View.Index() != 1 {
		t.Errorf("the change has the view at index %d: %v", r.View.Index(), err)
	}
}
