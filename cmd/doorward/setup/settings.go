package setup

import (
	"cmp"
	"fmt"
	"net"
	"strings"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/internal/printable"
)

// formatURL returns the URL of a service on this host. Port 443 is omitted.
func (c *choices) formatURL(listen string, hasTLS bool) string {
	host, port, _ := net.SplitHostPort(listen)
	if hasTLS {
		return "https://" + strings.TrimSuffix(net.JoinHostPort(cmp.Or(c.Host, "localhost"), port), ":443")
	}
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	return "http://" + net.JoinHostPort(host, port)
}

// formatListen returns a listen address, which is on loopback unless there is a certificate.
func (c *choices) formatListen(port string) string {
	if !c.hasTLS() {
		return "127.0.0.1:" + port
	}
	return ":" + port
}

func (p *planner) chooseAddresses() error {
	port := plainPort
	if p.hasTLS() {
		port = "443"
	}
	p.nodeListen = p.chooseListen(serverFile, p.oldServer.Listen, p.oldServer.TLS, apiPort, apiPort)
	p.gatewayListen = p.chooseListen(gatewayFile, p.oldGateway.Listen, p.oldGateway.TLS, plainPort, port)
	return nil
}

// chooseListen honors an edited address. With its first certificate, a service on loopback keeps only its port.
func (p *planner) chooseListen(path, present string, tls config.Certificate, initialPort, port string) string {
	host, presentPort, _ := net.SplitHostPort(present)
	gainsTLS := p.hasTLS() && tls.Certificate == ""
	switch {
	case p.previous.Written[path] != nil && p.exists(path) && !gainsTLS:
	case present == ":"+initialPort, present == "127.0.0.1:"+initialPort:
		return p.formatListen(port)
	case gainsTLS && net.ParseIP(host).IsLoopback():
		return p.formatListen(presentPort)
	}
	return present
}

// s3URL returns the address for S3 clients, or "" on a node for which none is known.
func (c *choices) s3URL() string {
	if c.S3URL != "" || !c.hasGateway() {
		return c.S3URL
	}
	return c.formatURL(c.gatewayListen, c.hasTLS())
}

// apiURLs returns the addresses of the store's API, this host's first.
func (c *choices) apiURLs() (urls []string) {
	if c.hasNode() {
		urls = append(urls, c.formatURL(c.nodeListen, c.hasTLS()))
	}
	for _, address := range c.Join {
		if host, _, _ := net.SplitHostPort(address); host != c.Host || !c.hasNode() {
			urls = append(urls, "https://"+net.JoinHostPort(host, apiPort))
		}
	}
	return urls
}

// serverSettings returns the values that the choices determine in server.yaml.
func (c *choices) serverSettings() map[string]string {
	values := map[string]string{
		"init":            rootKeyFile,
		"join":            strings.Join(c.Join, ","),
		"listen":          c.nodeListen,
		"tls.certificate": c.Certificate,
		"tls.key":         c.Key,
		"peer.listen":     c.formatListen(peerPort),
		"peer.advertise":  "",
		"s3_url":          c.s3URL(),
	}
	if c.JoinsAsNode {
		values["init"] = ""
	}
	if c.hasTLS() {
		values["peer.advertise"] = net.JoinHostPort(c.Host, peerPort)
	}
	if c.Region != "" {
		values["regions"] = c.Region
	}
	return values
}

// gatewaySettings returns the values that the choices determine in gateway.yaml.
func (c *choices) gatewaySettings() map[string]string {
	apis := strings.Join(c.apiURLs(), ",")
	values := map[string]string{
		"backend":           c.backendURL(c.Storage),
		"listen":            c.gatewayListen,
		"tls.certificate":   c.Certificate,
		"tls.key":           c.Key,
		"nodes":             cmp.Or(strings.Join(c.Join, ","), "127.0.0.1:"+peerPort),
		"store":             apis,
		"store_authorities": c.CA,
		"console":           apis,
	}
	switch {
	case c.Region != "" && c.Backend != "":
		values["region"] = c.Region
	case c.Region != "" && c.Region != fileServerRegion:
		values["region"] = fileServerRegion
		values["regions"] = c.Region
	}
	if c.DisksEncrypted {
		values[aes256Setting] = string(gateway.AES256DisksEncrypted)
	}
	if len(c.TrustedProxies) > 0 {
		values["trusted_proxies"] = strings.Join(c.TrustedProxies, ",")
	}
	if c.Trial != "" && c.Builtin && !c.Added.Builtin {
		values["access_log.reads"] = "*" // as in the trial
	}
	return values
}

func (p *planner) planServer() error {
	if !p.hasNode() {
		return nil
	}
	wanted := p.serverSettings()
	if p.oldServer.EncryptionKey == (config.KeySource{}) {
		wanted["encryption_key.file"] = encryptionFile
	}
	if p.isFirstHost() && p.hasStore() { // a member ignores both settings
		delete(wanted, "init")
		delete(wanted, "join")
	}
	text, err := p.planSettings(settingsFile{path: serverFile, unit: nodeUnit, format: config.ServerFormat}, wanted)
	if err == nil {
		p.server, err = config.ServerFormat.Parse(text)
	}
	if err == nil {
		err = p.server.Validate()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", serverFile, err)
	}
	return nil
}

const aes256Setting = "aes256_requests"

func (p *planner) planGateway() error {
	if !p.hasGateway() {
		return nil
	}
	wanted := p.gatewaySettings()
	if p.oldGateway.BackendKey == "" {
		wanted["backend_key_file"] = backendKeyFile
	}
	hasOwnAuthorities := p.oldGateway.BackendAuthorities != "" && p.oldGateway.BackendAuthorities != p.oldGateway.Authorities
	if strings.HasPrefix(strings.ToLower(p.Backend), "https:") && !hasOwnAuthorities {
		wanted["backend_authorities"] = p.CA
	}
	if p.Added != (Storage{}) {
		if err := p.planAddedStorage(wanted); err != nil {
			return err
		}
	}
	text, err := p.planSettings(settingsFile{path: gatewayFile, unit: gatewayUnit, format: config.GatewayFormat}, wanted)
	if err == nil {
		p.gateway, err = config.GatewayFormat.Parse(text)
	}
	if err == nil {
		p.gateway.Complete("gateway")
		checked := p.gateway
		if p.Added != (Storage{}) { // its description may not be on the disk yet
			checked.MoreBackends, checked.NewBuckets = "", ""
		}
		err = checked.Validate()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", gatewayFile, err)
	}
	return nil
}

// planBackups prepares the nightly job. A host that has the job's key keeps the name of its user.
func (p *planner) planBackups() error {
	if !p.isFirstHost() {
		return nil
	}
	present, _ := variables{}.Values(p.read(backupEnvFile))
	user := present["AWS_ACCESS_KEY_ID"]
	if user == "" && !p.previous.IsProvisioned && !p.exists(backupKeyFile) {
		user = newBackupUser
	}
	p.backupUser = cmp.Or(strings.Trim(user, `"'`), defaultBackupUser)
	// Without an endpoint, the job follows server.yaml.
	wanted := map[string]string{"DOORWARD_ENDPOINT": "", "AWS_CA_BUNDLE": "", "AWS_ACCESS_KEY_ID": user}
	if _, err := p.planSettings(settingsFile{path: backupEnvFile, format: variables{}}, wanted); err != nil {
		return err
	}
	for _, path := range []string{backupKeyFile, passphraseFile} { // after the name, in case the run is interrupted
		if !p.previous.IsProvisioned && !p.exists(path) {
			p.settings = append(p.settings, file{path: path, content: []byte(p.newSecret() + "\n"), owner: backupOwner})
		}
	}
	return nil
}

// clientScript is the initial content of client.sh. The store of a trial has no key in admin.json.
const clientScript = `# Prepares a shell for doorward and aws. Load it with: . ` + clientFile + `
if [ -r ` + adminKeyFile + ` ]; then
	eval "$(doorward env ` + adminKeyFile + `)"
elif [ -r ` + rootKeyFile + ` ]; then
	eval "$(doorward env ` + rootKeyFile + `)"
fi
`

// planVariables writes the files of environment variables.
func (p *planner) planVariables() error {
	// An existing installation keeps its behavior.
	if p.hasBuiltin() && !p.isEnabled(objectsUnit) {
		p.planNewFile(file{path: objectsEnvFile, content: []byte("OPTIONS=--expire-uploads 7d\n")})
	}
	if p.Shared+p.Added.Shared != "" && !p.isEnabled("doorward-s3@*.service") { // all instances read the file
		p.planNewFile(file{path: sharedEnvFile, content: []byte("OPTIONS=--read-links --expire-uploads 7d\n")})
	}
	client := map[string]string{
		"DOORWARD_ENDPOINT":  printable.ShellWord(p.apiURLs()[0]),
		"AWS_DEFAULT_REGION": printable.ShellWord(cmp.Or(p.Region, p.oldGateway.Region)),
	}
	if p.CA != "" {
		client["AWS_CA_BUNDLE"] = printable.ShellWord(p.CA)
	}
	_, err := p.planSettings(settingsFile{path: clientFile, format: variables{prefix: "export "}, initial: clientScript}, client)
	return err
}
