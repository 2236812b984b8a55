package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"time"
)

// runProcess gets credentials from a program. Source: AWS SDKs and Tools Reference Guide, "Process
// credential provider". Like the AWS CLI, it starts the program without a shell. The program's standard
// output is never shown, because it may contain secrets.
func runProcess(ctx context.Context, command, source string) (Credentials, error) {
	failed := func(err error) (Credentials, error) {
		return Credentials{}, fmt.Errorf("%w: credential_process of %s: %w", ErrNoCredentials, source, err)
	}
	words, err := splitCommand(command, runtime.GOOS)
	if err != nil {
		return failed(err)
	}
	var complaint bytes.Buffer
	program := exec.CommandContext(ctx, words[0], words[1:]...)
	program.Stdin, program.Stderr = os.Stdin, &complaint
	program.WaitDelay = time.Second // a child of the program may hold its output open
	output, err := program.Output()
	if err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return failed(errors.Join(err, stderrError(complaint.String())))
	}
	var answer struct {
		Version                                    int
		AccessKeyID, SecretAccessKey, SessionToken string
		Expiration                                 string
	}
	if json.Unmarshal(output, &answer) != nil || answer.Version != 1 || answer.AccessKeyID == "" || answer.SecretAccessKey == "" {
		return failed(errors.New("it did not print a JSON object with Version 1, AccessKeyId and SecretAccessKey"))
	}
	expires, err := time.Parse(time.RFC3339, answer.Expiration)
	if err != nil && answer.Expiration != "" {
		return failed(errors.New("its Expiration is not an RFC 3339 time, such as 2030-01-02T15:04:05Z"))
	}
	return Credentials{
		AccessKeyID: answer.AccessKeyID, SecretAccessKey: answer.SecretAccessKey, SessionToken: answer.SessionToken,
		Source: "credential_process of " + source, Expires: expires,
	}, nil
}

// stderrError returns a program's standard error output as an error, or nil if it is empty.
func stderrError(complaint string) error {
	if complaint = strings.TrimSpace(complaint); complaint != "" {
		return errors.New(complaint)
	}
	return nil
}

// splitWords splits a command as a POSIX shell does, and expands nothing.
func splitWords(command string) ([]string, error) { return splitCommand(command, "linux") }

// splitCommand splits a command as the AWS CLI does on an operating system.
func splitCommand(command, system string) (words []string, err error) {
	var word strings.Builder
	begun, quote := false, rune(0)
	text := []rune(command)
	for i := 0; i < len(text); i++ {
		switch r := text[i]; {
		case system == "windows" && isLiteralOnWindows(string(text[i:])):
			word.WriteRune(r)
			begun = true
		case r == '\\' && quote != '\'':
			if i++; i == len(text) {
				return nil, errors.New("the command ends with a backslash")
			}
			if quote == '"' && text[i] != '"' && text[i] != '\\' {
				word.WriteRune(r)
			}
			word.WriteRune(text[i])
			begun = true
		case r == quote:
			quote = 0
		case quote == 0 && (r == '"' || r == '\''):
			quote, begun = r, true
		case quote == 0 && strings.ContainsRune(" \t\r\n", r):
			if begun {
				words = append(words, word.String())
				word.Reset()
			}
			begun = false
		default:
			word.WriteRune(r)
			begun = true
		}
	}
	if quote != 0 {
		return nil, fmt.Errorf("a %c is not closed", quote)
	}
	if begun {
		words = append(words, word.String())
	}
	if len(words) == 0 {
		return nil, errors.New("the command is empty")
	}
	return words, nil
}

// isLiteralOnWindows reports whether text starts with a character that only a POSIX shell interprets: an apostrophe, or a backslash
// unless only backslashes separate it from a double quote.
func isLiteralOnWindows(text string) bool {
	return text[0] == '\'' || text[0] == '\\' && !strings.HasPrefix(strings.TrimLeft(text, `\`), `"`)
}
