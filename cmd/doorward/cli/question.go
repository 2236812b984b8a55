package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/term"
)

// isTerminal reports whether standard input is a terminal.
func (a *app) isTerminal() bool { return term.IsTerminal(int(a.In.Fd())) }

// confirm prompts for confirmation, unless --yes is set or there is no terminal, so that scripts do not
// block.
func (a *app) confirm(ctx context.Context, yes bool, question, refusal string) error {
	if yes || !a.isTerminal() {
		return nil
	}
	return a.promptYesNo(ctx, question, refusal)
}

// promptYesNo prompts on the terminal. Any answer other than yes returns refusal as an error.
func (a *app) promptYesNo(ctx context.Context, question, refusal string) error {
	fmt.Fprint(a.Err, question)
	answer := make(chan string, 1)
	go func() { // exits after one line, or with the process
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
