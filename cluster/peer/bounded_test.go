package peer

import (
	"context"
	"errors"
	"net"
	"net/rpc"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// The pipes of these tests hold nothing: each side can only write while the other one reads. Time
// passes only when everybody waits.

func TestANodeThatReadsNothingHoldsNobodyUp(t *testing.T) {
	for name, ask := range map[string]func(context.Context, *Pool) error{
		"a question": func(ctx context.Context, p *Pool) error { _, err := p.Health(ctx, "id", "address"); return err },
		"a command": func(ctx context.Context, p *Pool) error {
			_, err := p.Propose(ctx, nil, "id", "address", []byte("1"))
			return err
		},
	} {
		for end, row := range map[string]struct {
			patience, want time.Duration
		}{"who gives up goes": {time.Second, time.Second}, "who does not hears of it": {time.Hour, writeTime}} {
			t.Run(name+", "+end, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					pool := asking(t, func(net.Conn) {})
					ctx, cancel := context.WithTimeout(t.Context(), row.patience)
					defer cancel()
					began := time.Now()
					if err := ask(ctx, pool); !errors.Is(err, ErrNoAnswer) || time.Since(began) != row.want {
						t.Errorf("after %v, want %v: %v", time.Since(began), row.want, err)
					}
				})
			})
		}
	}
}

// answering is a handler whose answers are as long as somebody wants.
type answering struct {
	Handler
	size int
}

func (a answering) SumAt(uint64) string { return string(make([]byte, a.size)) }

func TestANodeThatWritesBeforeItReadsIsAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, there := net.Pipe()
		go Serve(&one{conn: there}, answering{size: 100_000}) // ends with the connection
		began := time.Now()
		const questions = 1000
		client := &late{Conn: here, read: make(chan struct{})}
		c := rpc.NewClient(client)
		calls := make(chan *rpc.Call, questions)
		for n := range uint64(questions) {
			c.Go(serviceName+".SumAt", n, new(string), calls)
		}
		close(client.read)
		for range questions {
			if call := <-calls; call.Error != nil || len(*call.Reply.(*string)) != 100_000 {
				t.Fatal(call.Error)
			}
		}
		if took := time.Since(began); took != 0 {
			t.Errorf("somebody waited for %v", took)
		}
		c.Close()
	})
}

// late reads nothing before it is told to.
type late struct {
	net.Conn
	read chan struct{}
}

func (l *late) Read(b []byte) (int, error) { <-l.read; return l.Conn.Read(b) }

// one is a listener with one connection.
type one struct {
	net.Listener
	once sync.Once
	conn net.Conn
}

func (o *one) Accept() (conn net.Conn, err error) {
	err = net.ErrClosed
	o.once.Do(func() { conn, err = o.conn, nil })
	return conn, err
}

func TestANodeThatNeverReadsItsAnswersIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, there := net.Pipe()
		go Serve(&one{conn: there}, answering{}) // ends with the connection
		began := time.Now()
		client := &late{Conn: here, read: make(chan struct{})}
		c := rpc.NewClient(client)
		call := c.Go(serviceName+".SumAt", uint64(1), new(string), nil)
		time.Sleep(writeTime)
		synctest.Wait()
		close(client.read)
		<-call.Done
		if call.Error == nil || time.Since(began) != writeTime {
			t.Errorf("after %v: %v", time.Since(began), call.Error)
		}
		c.Close()
	})
}
