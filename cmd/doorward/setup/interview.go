package setup

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Terminal prompts the administrator. Each method returns one line without surrounding spaces.
type Terminal interface {
	Ask(prompt string) (string, error)
	AskSecret(prompt string) (string, error)
}

// question is the prompt for one input.
type question string

const (
	hostQuestion        question = "Host name, such as s3.example.org (empty: decide later): "
	certificateQuestion question = "Certificate file for that name (empty: listen on loopback only): "
	keyQuestion         question = "File with its private key (empty: choose another certificate): "
	caQuestion          question = "Certificate file of its CA (empty: this host already trusts it): "
	backendQuestion     question = "URL of the S3 server, such as http://127.0.0.1:9000: "
	backendKeyQuestion  question = "Access key ID of the S3 server: "
	sharedQuestion      question = "Directory, such as /srv/data: "
	trialQuestion       question = "Data directory of the trial, such as .doorward: "
	tokenQuestion       question = "Join token: "
)

// wrongAnswer is an error that another answer to one question can correct.
type wrongAnswer struct {
	error
	question question
}

func (w wrongAnswer) Unwrap() error { return w.error }

// blame attributes an error to the answer, unless it is nil or already attributed.
func (q question) blame(err error) error {
	if _, isAttributed := errors.AsType[wrongAnswer](err); err == nil || isAttributed {
		return err
	}
	return wrongAnswer{err, q}
}

func (q question) wrap(check func() error) func() error {
	return func() error { return q.blame(check()) }
}

// interview prompts until the first error, which it retains.
type interview struct {
	Process
	options *Options
	asked   []question
	err     error
}

// correct prompts for the input that is missing, or repeats the question whose answer was wrong. It returns any other
// problem unchanged, including that of a flag.
func (i *interview) correct(problem error) error {
	switch wrong, _ := errors.AsType[wrongAnswer](problem); {
	case i.Terminal == nil:
		return problem
	case errors.Is(problem, errNoStorage):
		i.askForAddress()
		i.askForStorage()
		i.askForEncryption()
	case errors.Is(problem, errNoHost):
		i.askQuestion(hostQuestion)
	case errors.Is(problem, errNoBackendKey):
		i.askQuestion(backendKeyQuestion)
	case errors.Is(problem, errNoToken):
		i.askQuestion(tokenQuestion)
	case slices.Contains(i.asked, wrong.question):
		fmt.Fprintln(i.Err, problem)
		i.askQuestion(wrong.question)
	default:
		return problem
	}
	return i.err
}

func (i *interview) askQuestion(q question) {
	i.asked = append(i.asked, q)
	switch o, prompt := i.options, string(q); q {
	case hostQuestion:
		o.Host = i.ask(prompt)
	case certificateQuestion:
		o.CertificateFile = i.ask(prompt)
		if o.CertificateFile == "" {
			o.KeyFile = ""
		} else if o.KeyFile == "" {
			i.askQuestion(keyQuestion)
		}
	case keyQuestion:
		o.KeyFile = i.ask(prompt)
		if o.KeyFile == "" { // either file can be the wrong one of a pair
			i.askQuestion(certificateQuestion)
		}
	case caQuestion:
		o.CAFile = i.ask(prompt)
	case backendQuestion:
		o.Backend = i.require(prompt)
	case backendKeyQuestion:
		id := i.require(prompt)
		o.backendKey = []byte(id + ":" + i.askSecret("Its secret key: ") + "\n")
	case sharedQuestion:
		o.Shared = i.require(prompt)
	case trialQuestion:
		o.Trial = i.require(prompt)
	case tokenQuestion:
		o.Token = i.askSecret(prompt)
	}
}

func (i *interview) askForAddress() {
	o := i.options
	if o.Host == "" {
		i.askQuestion(hostQuestion)
	}
	if o.Host == "" || o.CertificateFile != "" {
		return
	}
	i.askQuestion(certificateQuestion)
	if o.CertificateFile != "" && o.CAFile == "" {
		i.askQuestion(caQuestion)
	}
}

const storagePrompt = `Where are the objects stored?
  1  on an existing S3 server
  2  on the built-in S3 server, on this host
  3  in a shared directory, which users also access from a shell
  4  in the data of a trial
Number: `

func (i *interview) askForStorage() {
	for o := i.options; i.err == nil && o.Storage == (Storage{}) && o.Trial == ""; {
		answer := i.ask(storagePrompt)
		if len(o.Join) > 0 && (answer == "2" || answer == "4") {
			fmt.Fprintln(i.Err, "A further gateway needs storage that all gateways can reach: choose 1 or 3.")
			continue
		}
		switch answer {
		case "1":
			i.askQuestion(backendQuestion)
		case "2":
			o.Builtin = true
		case "3":
			i.askQuestion(sharedQuestion)
		case "4":
			i.askQuestion(trialQuestion)
		}
	}
}

const encryptionPrompt = `Many tools request AES256 encryption. If the S3 server cannot apply it, such uploads fail, unless its disks are encrypted.
Are the disks encrypted? [y/N] `

func (i *interview) askForEncryption() {
	i.options.DisksEncrypted = i.options.DisksEncrypted || isYes(i.ask(encryptionPrompt))
}

func isYes(answer string) bool {
	return strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes")
}

func (i *interview) ask(prompt string) (answer string) {
	if i.err == nil {
		answer, i.err = i.Terminal.Ask(prompt)
	}
	return answer
}

func (i *interview) require(prompt string) (answer string) {
	for answer == "" && i.err == nil {
		answer = i.ask(prompt)
	}
	return answer
}

func (i *interview) askSecret(prompt string) (answer string) {
	if i.err == nil {
		answer, i.err = i.Terminal.AskSecret(prompt)
	}
	return answer
}

// confirmEdits fails unless the administrator allows the changes of edited settings.
func confirmEdits(terminal Terminal, edits []string) error {
	if len(edits) == 0 {
		return nil
	}
	return confirm(terminal, "these settings were not written by this command:\n  "+strings.Join(edits, "\n  "),
		"Change them, and keep the old files as *.before-setup?", "Run the command on a terminal to confirm the changes, or make them in an editor")
}

// confirm fails unless the answer is yes. Without a terminal, the error has the remedy.
func confirm(terminal Terminal, warning, prompt, remedy string) error {
	if terminal == nil {
		return fmt.Errorf("%s\n%s", warning, remedy)
	}
	answer, err := terminal.Ask("Warning: " + warning + "\n" + prompt + " [y/N] ")
	if err == nil && !isYes(answer) {
		return errors.New("the changes were not confirmed")
	}
	return err
}
