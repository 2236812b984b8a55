package peer

import (
	"errors"
	"fmt"
	"net"
	"net/rpc"
	"time"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/cluster/feed"
	"github.com/doorward/doorward/cluster/usage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/raft"
)

// serviceName is the name of the questions on the wire.
const serviceName = "Node"

// Serve answers the questions on connections of l until it is closed. Connections
// end with their other side or with the listener's owner.
func Serve(l net.Listener, h Handler) {
	server := rpc.NewServer()
	if err := server.RegisterName(serviceName, &service{h}); err != nil {
		panic("peer: " + err.Error()) // a method below does not have the form that net/rpc wants
	}
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		go server.ServeConn(bounded{conn}) // ended by the connection
	}
}

// service gives a [Handler] the form of net/rpc.
type service struct{ h Handler }

// ProposeReply is the answer to Propose.
type ProposeReply struct {
	Index   uint64
	Count   int
	Code    string // of a refusal
	Message string
	Kind    string // of an error
	Detail  string
	Reason  iam.Reason
}

// Propose answers Handler.Propose for one command.
func (s *service) Propose(command []byte, reply *ProposeReply) error {
	*reply = proposeReply(s.h.Propose([][]byte{command})[0])
	return nil
}

// ProposeAll answers Handler.Propose. Builds before feature level 3 do not have it.
func (s *service) ProposeAll(commands [][]byte, replies *[]ProposeReply) error {
	*replies = make([]ProposeReply, len(commands))
	for i, p := range s.h.Propose(commands) {
		(*replies)[i] = proposeReply(p)
	}
	return nil
}

func proposeReply(p Proposed) ProposeReply {
	f := toFault(p.Err)
	reply := ProposeReply{Index: uint64(p.Result.Index), Count: p.Result.Count, Kind: f.Kind, Detail: f.Detail}
	if p.Result.Err != nil {
		reply.Code, reply.Message, reply.Reason = string(p.Result.Err.Code), p.Result.Err.Message, p.Result.Err.Reason
	}
	return reply
}

func (r *ProposeReply) result() (iam.Result, error) {
	result := iam.Result{Index: iam.Index(r.Index), Count: r.Count}
	if r.Code != "" {
		result.Err = &iam.Error{Code: iam.Code(r.Code), Message: r.Message, Reason: r.Reason}
	}
	return result, fault{r.Kind, r.Detail}.err()
}

// IndexReply is the answer to ReadIndex.
type IndexReply struct {
	Index        uint64
	Kind, Detail string
}

// ReadIndex answers Handler.ReadIndex.
func (s *service) ReadIndex(_ struct{}, reply *IndexReply) error {
	index, err := s.h.ReadIndex()
	f := toFault(err)
	*reply = IndexReply{index, f.Kind, f.Detail}
	return nil
}

// Meet answers Handler.Meet.
func (s *service) Meet(_ struct{}, reply *Card) error {
	*reply = s.h.Meet()
	return nil
}

// ErrorReply is the answer to Change.
type ErrorReply struct {
	Kind, Detail string
	Reason       iam.Reason
}

// NotAMember is the error for a change to the node with this ID, which is not a member.
type NotAMember string

func (id NotAMember) Error() string { return string(id) + " is not a member" }

// err returns the error of a change to the node with an ID.
func (r *ErrorReply) err(id string) error {
	if r.Reason == iam.ReasonNotAMember {
		return fmt.Errorf("%w: %w", raft.ErrMember, NotAMember(id))
	}
	return fault{r.Kind, r.Detail}.err()
}

func newErrorReply(err error) ErrorReply {
	f := toFault(err)
	reply := ErrorReply{Kind: f.Kind, Detail: f.Detail}
	if _, is := errors.AsType[NotAMember](err); is {
		reply.Reason = iam.ReasonNotAMember
	}
	return reply
}

// Change answers Handler.Change.
func (s *service) Change(c Change, reply *ErrorReply) error {
	*reply = newErrorReply(s.h.Change(c))
	return nil
}

// Health answers Handler.Health.
func (s *service) Health(_ struct{}, reply *Health) error {
	*reply = s.h.Health()
	return nil
}

// FenceArgs is the question to Fence.
type FenceArgs struct {
	Index iam.Index
	Limit time.Duration
}

// FenceReply is the answer to Fence.
type FenceReply struct{ Followers []feed.Follower }

// Fence answers Handler.Fence.
func (s *service) Fence(q FenceArgs, reply *FenceReply) error {
	reply.Followers = s.h.Fence(q.Index, q.Limit)
	return nil
}

// RefusalsArgs is the question to RefusalsOf.
type RefusalsArgs struct {
	Account iam.AccountID
	Most    int
}

// RefusalsOf answers Handler.Refusals. Builds before feature level 10 do not have it.
func (s *service) RefusalsOf(q RefusalsArgs, reply *feed.Refusals) error {
	*reply = s.h.Refusals(q.Account, q.Most)
	return nil
}

// ActionsUsed answers Handler.ActionsUsed. Builds before feature level 7 do not have it.
func (s *service) ActionsUsed(after ActionsAfter, reply *ActionsUsed) error {
	*reply = s.h.ActionsUsed(after)
	return nil
}

// Tried answers Handler.Tried. Builds before feature level 10 do not have it.
func (s *service) Tried(_ struct{}, reply *[]iam.Tried) error {
	*reply = s.h.Tried()
	return nil
}

// Usage answers Handler.Usage. Builds before feature level 10 do not have it.
func (s *service) Usage(q iam.UsageOf, reply *[]iam.Usage) (err error) {
	*reply, err = s.h.Usage(q)
	return err
}

// ExchangeUsage answers Handler.ExchangeUsage. Builds before feature level 12 do not have it.
func (s *service) ExchangeUsage(request usage.Exchange, reply *usage.Exchange) error {
	*reply = s.h.ExchangeUsage(request)
	return nil
}

// Stored answers Handler.Stored. Builds before feature level 10 do not have it.
func (s *service) Stored(since iam.Time, reply *Stored) error {
	*reply = s.h.Stored(since)
	return nil
}

// DailySizes answers Handler.DailySizes. Builds before feature level 13 do not have it.
func (s *service) DailySizes(have []iam.Day, reply *usage.SizesOfDay) error {
	*reply = s.h.DailySizes(have)
	return nil
}

// SumAt answers Handler.SumAt.
func (s *service) SumAt(index uint64, reply *string) error {
	*reply = s.h.SumAt(index)
	return nil
}

// Changes answers Handler.Changes. Builds before feature level 11 do not have it.
func (s *service) Changes(after iam.Index, reply *changes.Part) (err error) {
	*reply, err = s.h.Changes(after)
	return err
}

// Records answers Handler.Records. Builds before feature level 6 do not have it.
func (s *service) Records(after uint64, reply *[]iam.AuditRecord) (err error) {
	*reply, err = s.h.Records(after)
	return err
}

// Newest answers Handler.Newest. Builds before feature level 11 do not have it.
func (s *service) Newest(_ struct{}, reply *iam.Time) (err error) {
	*reply, err = s.h.Newest()
	return err
}

// Order answers Handler.Order. Builds before feature level 11 do not have it.
func (s *service) Order(o Order, reply *ErrorReply) error {
	*reply = newErrorReply(s.h.Order(o))
	return nil
}
