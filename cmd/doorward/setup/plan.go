package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/enrol"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/cmd/doorward/config"
)

// file is a file to write.
type file struct {
	path    string
	content []byte
	// owner makes the file a secret of this system user. A secret is only created, never replaced.
	owner     string
	isRemoved bool
	// isRenewal marks a certificate or private key that replaces one of which the plan has a copy.
	isRenewal bool
}

// plan is what a run changes.
type plan struct {
	choices
	// files are in an order in which the next run can continue after any of them.
	files []file
	// edits are the changes that need a confirmation; notes name the edited settings that stay.
	edits, notes []string
	// record is the content of the last of the files.
	record record

	// The settings before and after the run.
	oldServer, server   config.Server
	oldGateway, gateway config.Gateway

	backendKey       []byte // of an existing S3 server, if the run changes the server or sets its key
	backupUser       string // also the ID of its access key
	hasForeignStore  bool   // the store exists, and no run has made it
	hasGatewayJoined bool
	replacesStore    bool
	isRebuilt        bool // the settings come from a host that was set up completely
}

// planner computes a plan. It reads only its tree.
type planner struct {
	plan
	*tree
	options   *Options
	previous  record
	newSecret func() string
	settings  []file // written between the two records
}

// Inputs that are missing. A terminal can supply them.
var (
	errNoStorage    = errors.New("the storage is missing: pass --backend, --builtin, --shared or --trial")
	errNoHost       = errors.New("the host name of the certificate is missing: pass --host")
	errNoBackendKey = errors.New("the access key of the S3 server is missing: pass --backend-key-file")
	errNoToken      = errors.New("the join token is missing: create one with `doorward cluster token create`, and pass --token-file")
)

// makePlan returns the changes that the options require on a host with the files in root.
func makePlan(root fs.FS, options *Options, newSecret func() string) (*plan, error) {
	p := &planner{tree: &tree{root: root}, options: options, newSecret: newSecret}
	for _, step := range []func() error{
		p.readHost, p.chooseTrialRegion, p.chooseAddedStorage, p.planRestore, p.planCertificate, p.chooseAddresses,
		p.checkChoices, p.checkStore, sharedQuestion.wrap(p.checkStorage), trialQuestion.wrap(p.checkTrial), tokenQuestion.wrap(p.checkToken),
		p.planKeys, p.planServer, p.planGateway, p.planBackups, p.planVariables,
	} {
		err := step()
		if err = cmp.Or(p.tree.err, err); err != nil {
			return nil, err
		}
	}
	p.record.Choices = p.choices
	begun := p.record
	begun.Written = p.previous.Written
	p.files = append(p.files, begun.encode())
	p.files = append(p.files, p.settings...)
	p.files = append(p.files, p.record.encode())
	return &p.plan, nil
}

func (p *planner) readHost() (err error) {
	if p.previous, err = parseRecord(p.read(recordFile)); err != nil {
		return err
	}
	if p.oldServer, err = config.ServerFormat.Parse(p.read(serverFile)); err != nil {
		return fmt.Errorf("%s: %w", serverFile, err)
	}
	if p.oldGateway, err = config.GatewayFormat.Parse(p.read(gatewayFile)); err != nil {
		return fmt.Errorf("%s: %w", gatewayFile, err)
	}
	if p.previous.IsProvisioned && !p.hasStore() && p.options.Restore == "" { // the node was uninstalled
		p.previous.IsProvisioned = false
		p.previous.IsTrialCopied = false
		p.previous.Choices.Trial = ""
	}
	p.choices = p.previous.Choices.merge(p.options)
	p.isRebuilt = p.previous.IsProvisioned && !p.isEnabled(nodeUnit)
	p.record = p.previous
	p.record.Written = map[string]map[string]string{}
	p.hasGatewayJoined = p.oldGateway.Certificate != "" || p.exists(pki.FilesIn(p.oldGateway.State).Certificate)
	return nil
}

func (p *planner) checkChoices() error {
	switch {
	case !p.hasGateway() && !p.JoinsAsNode:
		return errNoStorage
	case p.hasTLS() && p.Host == "":
		return errNoHost
	case p.options.BackendKeyFile != "" && p.Backend == "":
		return errors.New("--backend-key-file is for an existing S3 server: add --backend")
	}
	return p.validate()
}

// hasStore reports whether the node's directory has more than a run or an administrator puts there before the first start.
func (p *planner) hasStore() bool {
	return p.hasData(p.oldServer.Data, path.Base(encryptionFile), path.Base(rootKeyFile), stagingDir) || p.exists(membershipFile)
}

// checkStore keeps a host in the store that it belongs to.
func (p *planner) checkStore() error {
	before := &p.previous.Choices
	isKnown := p.exists(recordFile) && before.hasNode()
	switch {
	case !p.hasStore():
	case !isKnown && p.JoinsAsNode, isKnown && before.isFirstHost() && !p.isFirstHost():
		return fmt.Errorf("this host already has a store in %s, so it cannot join another one: uninstall that node first, as docs/install.md describes", p.oldServer.Data)
	case !isKnown:
		p.hasForeignStore = p.isFirstHost()
	}
	return nil
}

// checkStorage keeps a gateway in front of its objects. An existing S3 server may get another address.
func (p *planner) checkStorage() error {
	before := &p.previous.Choices
	isSame := before.Builtin == p.Builtin && before.Shared == p.Shared
	if before.hasGateway() && !isSame && p.hasGatewayJoined && !p.options.RemoveOldStorage {
		return fmt.Errorf("the gateway already serves %s, whose objects would become unreachable: to serve both, pass --add-storage", before.backendURL(before.Storage))
	}
	for _, dir := range []string{p.Shared, p.Added.Shared} {
		switch {
		case dir == "/" || strings.ContainsAny(dir, ":$\r\n") || len(formatSocket(dir)) > maxSocket:
			return fmt.Errorf("--shared is %q, which cannot be part of the name of a unit and of its socket: use a shorter path below / without : and $, such as a bind mount", dir)
		case dir != "" && !p.isDir(dir):
			return fmt.Errorf("--shared: %s is not a directory: specify an existing directory by its real path", dir)
		}
	}
	return nil
}

// checkToken requires a token for the one member that has not joined yet.
func (p *planner) checkToken() error {
	isNodeNew := p.JoinsAsNode && !p.exists(pki.FilesIn(cluster.TLSDir(p.oldServer.Data)).Certificate)
	isGatewayNew := p.hasGateway() && !p.hasGatewayJoined
	switch {
	case p.isFirstHost() && p.options.Token != "":
		return errors.New("a join token is for an existing store: name its nodes with --join")
	case p.isFirstHost() || !isNodeNew && !isGatewayNew:
		return nil
	case isNodeNew && isGatewayNew:
		return errors.New("a join token admits one member: join as a node first, without the storage, and add the gateway in a second run")
	case p.options.Token == "":
		return errNoToken
	}
	_, err := enrol.ParseToken(p.options.Token)
	return err
}
