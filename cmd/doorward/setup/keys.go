package setup

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/doorward/doorward/internal/textfile/pemfile"
)

// planCertificate installs the certificate, its key and its CA. The service reads the copies, because it may have no
// access to the originals.
func (p *planner) planCertificate() error {
	o := p.options
	switch {
	case (o.CertificateFile == "") != (o.KeyFile == ""):
		return errors.New("pass both --tls-certificate and --tls-key")
	case o.CertificateFile != "" && p.Host == "":
		return errNoHost
	case o.CertificateFile != "":
		certificate := p.readCertificates("--tls-certificate", o.CertificateFile)
		p.tree.err = certificateQuestion.blame(p.tree.err)
		key := p.readPEM("--tls-key", o.KeyFile)
		p.tree.err = keyQuestion.blame(p.tree.err)
		certificate = completeChain(certificate, p.readBundle())
		p.tree.err = caQuestion.blame(p.tree.err)
		p.planPair(certificate, key)
	}
	if o.CAFile != "" {
		p.CA = p.planCopies(settingsDir+"ca", file{path: ".crt", content: p.readBundle()}) + ".crt"
		p.tree.err = caQuestion.blame(p.tree.err)
	}
	return nil
}

// planPair writes a certificate and its key to the paths that the settings name, on which a renewal hook depends.
func (p *planner) planPair(certificate, key []byte) {
	paths := p.oldGateway.TLS
	if p.hasNode() {
		paths = cmp.Or(p.oldServer.TLS, paths)
	}
	if paths.Certificate == "" || paths.Key == "" {
		base := p.planCopies(settingsDir+p.Host, file{path: ".crt", content: certificate}, file{path: ".key", content: key, owner: serviceOwner})
		p.Certificate, p.Key = base+".crt", base+".key"
		return
	}
	p.Certificate, p.Key = paths.Certificate, paths.Key
	pair := []file{{path: p.Certificate, content: certificate}, {path: p.Key, content: key, owner: serviceOwner}}
	if p.Certificate == p.Key {
		pair = []file{{path: p.Key, content: slices.Concat(certificate, key), owner: serviceOwner}}
	}
	if !p.isFree("", pair) {
		p.planCopies(settingsDir+"previous-tls",
			file{path: ".crt", content: p.read(p.Certificate), owner: "root"}, file{path: ".key", content: p.read(p.Key), owner: "root"})
	}
	for _, f := range pair {
		p.planNewFile(f)
		if !p.isFree("", []file{f}) {
			p.files = append(p.files, file{path: f.path, content: f.content, isRenewal: true})
		}
	}
}

// readPEM reads a file as the services do.
func (p *planner) readPEM(flag, path string) []byte {
	text, err := pemfile.Parse(path, p.readInput(flag, path))
	p.tree.err = cmp.Or(p.tree.err, err)
	return text
}

// readCertificates omits all other blocks of a PEM file. The copy is public, and the original may include its key.
func (p *planner) readCertificates(flag, path string) []byte {
	certificates := encodeCertificates(decodeCertificates(p.readPEM(flag, path)))
	if certificates == nil && p.tree.err == nil {
		p.tree.err = fmt.Errorf("%s: %s contains no certificate in PEM form", flag, path)
	}
	return certificates
}

// readBundle returns the CA bundle that the host has after the run, or nil if it has none.
func (p *planner) readBundle() []byte {
	if path := cmp.Or(p.options.CAFile, p.CA); path != "" {
		return p.readCertificates("--ca-bundle", path)
	}
	return nil
}

// planCopies adds files whose paths are suffixes. It returns their common prefix: the first of base, base-2 and so on
// at which none of them would replace other content.
func (p *planner) planCopies(base string, copies ...file) string {
	prefix := base
	for n := 2; !p.isFree(prefix, copies); n++ {
		prefix = base + "-" + strconv.Itoa(n)
	}
	for _, f := range copies {
		f.path = prefix + f.path
		p.planNewFile(f)
	}
	return prefix
}

func (p *planner) isFree(prefix string, copies []file) bool {
	for _, f := range copies {
		if present := p.read(prefix + f.path); present != nil && !bytes.Equal(present, f.content) {
			return false
		}
	}
	return true
}

// planNewFile adds a file unless it exists.
func (p *planner) planNewFile(f file) {
	if !p.exists(f.path) {
		p.files = append(p.files, f)
	}
}

// planGivenKey adds a key whose file has a fixed name.
func (p *planner) planGivenKey(path string, key []byte) error {
	if present := p.read(path); present != nil && !bytes.Equal(bytes.TrimSpace(present), bytes.TrimSpace(key)) {
		return fmt.Errorf("%s already has another key, and this command replaces no key: omit the flag to use that key, or move the file away", path)
	}
	p.planNewFile(file{path: path, content: key, owner: serviceOwner})
	return nil
}

func (p *planner) planKeys() error {
	if from := p.options.EncryptionKeyFile; from != "" && p.JoinsAsNode {
		to := cmp.Or(p.oldServer.EncryptionKey.File, encryptionFile)
		if err := p.planGivenKey(to, p.readInput("--encryption-key-file", from)); err != nil {
			return err
		}
	}
	return p.planBackendKey()
}

func (p *planner) planBackendKey() error {
	path := cmp.Or(p.oldGateway.BackendKey, backendKeyFile)
	given := p.options.backendKey
	if from := p.options.BackendKeyFile; from != "" {
		given = p.readInput("--backend-key-file", from)
	}
	switch {
	case !p.hasGateway(), p.Storage == p.Added:
	case p.Backend == "":
		p.planNewFile(file{path: path, content: []byte("gateway:" + p.newSecret() + "\n"), owner: serviceOwner})
	case given != nil:
		p.backendKey = given
		return p.planGivenKey(path, given)
	case !p.exists(path):
		return errNoBackendKey
	case p.Backend != p.previous.Choices.Backend:
		p.backendKey = p.read(path)
	}
	return nil
}
