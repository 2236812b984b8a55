package fsm

import (
	"cmp"

	"github.com/doorward/doorward/iam"
)

func (s *step) putNode(c iam.PutNode) *iam.Error {
	n := c.Node
	if err := first(checkLength("The node ID", n.ID, 1, maxName), checkMemberName(n.Site)); err != nil {
		return err
	}
	switch n {
	case s.view.Node(n.ID):
	case iam.Node{ID: n.ID}:
		s.delete(iam.TableNodes, "", n.ID)
	default:
		s.put(iam.Change{Node: &n})
	}
	return nil
}

func (s *step) enrolNode(c iam.EnrolNode) *iam.Error {
	if err := first(checkLength("The join token ID", c.ID, 1, maxName), checkLength("The node ID", c.Node, 1, maxName)); err != nil {
		return err
	}
	e := &iam.Enrolment{ID: c.ID, Kind: iam.MemberNode, Name: c.Node, Created: s.tokenTime()}
	if old, ok := s.view.Enrolment(c.ID); ok {
		switch {
		case old.Kind != iam.MemberNode || old.Node != "" && old.Node != c.Node:
			return iam.Errorf(iam.AccessDenied, "The join token %s belongs to another member.", c.ID)
		case old.Node == c.Node:
			return nil
		}
		e = clone(old)
	}
	e.Node, e.Used = c.Node, cmp.Or(e.Used, s.tokenTime())
	s.put(iam.Change{Enrolment: e})
	return nil
}

// revokeEnrolment marks the enrolment of a node as removed. The record is a tombstone: without it, the node's certificate
// would be valid again.
func (s *step) revokeEnrolment(c iam.DeleteEnrolment) *iam.Error {
	e, ok := s.view.Enrolment(c.ID)
	switch {
	case !ok || e.Kind == iam.MemberSidecar || e.Used == 0 || s.view.Level() < iam.NodeLevel:
		return s.deleteEnrolment(c)
	case e.Kind == iam.MemberRemoved && e.Node == c.Node:
		return nil
	case e.Kind == iam.MemberRemoved:
		return iam.Errorf(iam.DeleteConflict, "The join token %s belongs to a removed node. It is retained so that the node's certificate is rejected.", c.ID)
	case e.Node != c.Node:
		return iam.Errorf(iam.DeleteConflict, "The join token %s belongs to the node %s. Remove the node instead (doorward cluster remove %s).", c.ID, e.Node, e.Node)
	}
	e = clone(e)
	e.Kind = iam.MemberRemoved
	s.put(iam.Change{Enrolment: e})
	return nil
}
