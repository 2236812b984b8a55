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
	line, err := a.readLine(ctx)
	switch {
	case strings.EqualFold(line, "y") || strings.EqualFold(line, "yes"):
		return nil
	case err != nil && ctx.Err() != nil:
		return ctx.Err()
	}
	return errors.New(refusal)
}

// readLine reads a line from the terminal, and removes the surrounding spaces.
func (a *app) readLine(ctx context.Context) (string, error) {
	type result struct {
		line string
		err  error
	}
	results := make(chan result, 1)
	go func() { // exits after one line, or with the process
		line, err := bufio.NewReader(a.In).ReadString('\n')
		results <- result{strings.TrimSpace(line), err}
	}()
	select {
	case r := <-results:
		return r.line, r.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}
