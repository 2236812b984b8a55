package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/term"
)

// atTerminal reports whether a person can be asked on standard input.
func (a *app) atTerminal() bool { return term.IsTerminal(int(a.In.Fd())) }

// confirm asks a question, unless --yes has answered it or there is no terminal: scripts go on.
func (a *app) confirm(ctx context.Context, yes bool, question, refusal string) error {
	if yes || !a.atTerminal() {
		return nil
	}
	return a.agree(ctx, question, refusal)
}

// agree asks a question at the terminal; anything but yes is the error refusal.
func (a *app) agree(ctx context.Context, question, refusal string) error {
	fmt.Fprint(a.Err, question)
	answer := make(chan string, 1)
	go func() { // ends with the line, or with the process
		line, _ := bufio.NewReader(a.In).ReadString('\n')
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case line := <-answer:
		if line == "y" || line == "yes" {
			return nil
		}
		return errors.New(refusal)
	case <-ctx.Done():
		return ctx.Err()
	}
}
