package setup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/gateway"
)

// addedName returns the name of the added server in the store.
func (c *choices) addedName() string {
	if c.Added.Builtin {
		return "builtin"
	}
	return "shared"
}

func (c *choices) addedKeyFile() string { return settingsDir + c.addedName() + ".key" }
func (c *choices) hasTwoServers() bool  { return c.Added != Storage{} && c.Added != c.Storage }

// chooseAddedStorage applies --add-storage and --remove-old-storage.
func (p *planner) chooseAddedStorage() error {
	switch o := p.options; {
	case o.RemoveOldStorage && p.Added == Storage{}:
		return errors.New("--remove-old-storage would leave no storage: first use --add-storage, and move the buckets")
	case o.RemoveOldStorage:
		if p.hasTwoServers() {
			p.DisksEncrypted = p.AddedDisksEncrypted || o.DisksEncrypted
		}
		p.Storage = p.Added
		if p.oldGateway.Region != fileServerRegion { // clients still sign for it
			p.Region = p.oldGateway.Region
		}
		return p.checkNoTraits()
	case !o.AddStorage:
	case o.fileServerUnit() == "":
		return errors.New("--add-storage needs --builtin or --shared: for any other S3 server, see docs/several-servers.md")
	case o.Storage == p.Added:
	case p.Added != Storage{}:
		return fmt.Errorf("this command adds one server, and has added %s: for a further one, see docs/several-servers.md", p.addedName())
	case !p.hasGateway() || !p.hasGatewayJoined || o.Storage == p.Storage:
		return errors.New("--add-storage is for a gateway that this command has set up with other storage: omit the flag")
	default:
		p.Added = o.Storage
	}
	return nil
}

// planAddedStorage gives the added server its own key and address, and completes the wanted settings of the gateway.
func (p *planner) planAddedStorage(wanted map[string]string) error {
	dropIn := "# Written by doorward setup.\n[Service]\nStandardInput=file:" + p.addedKeyFile() + "\n"
	if p.Added.Builtin {
		dropIn += "Environment=ADDRESS=" + p.builtinAddress() + "\n"
	}
	if path := unitsDir + p.Added.fileServerUnit() + ".d/added.conf"; !p.exists(path) {
		p.settings = append(p.settings, file{path: path, content: []byte(dropIn)})
		p.planRestart(p.Added.fileServerUnit())
	}
	p.planNewFile(file{path: p.addedKeyFile(), content: []byte("gateway:" + p.newSecret() + "\n"), owner: serviceOwner})
	wanted["more_backends"] = cmp.Or(p.oldGateway.MoreBackends, backendsDir)
	wanted["new_buckets"] = p.addedName()
	description := path.Join(wanted["more_backends"], p.addedName()+".yaml")
	if p.hasTwoServers() {
		return p.planDescription(description)
	}
	if p.exists(description) {
		p.settings = append(p.settings, file{path: description, isRemoved: true})
	}
	wanted[aes256Setting] = cmp.Or(wanted[aes256Setting], string(gateway.AES256Reject)) // the old value describes other disks
	wanted["backend_name"] = p.addedName()
	wanted["backend_key_file"] = p.addedKeyFile()
	return nil
}

// planDescription plans the added server's file in more_backends.
func (p *planner) planDescription(path string) error {
	wanted := map[string]string{}
	if p.AddedDisksEncrypted {
		wanted[aes256Setting] = string(gateway.AES256DisksEncrypted)
	}
	initial := fmt.Sprintf("backend: %s\nbackend_key_file: %s\n", p.backendURL(p.Added), p.addedKeyFile())
	text, err := p.planSettings(settingsFile{path: path, format: config.GatewayFormat, initial: initial}, wanted)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if !bytes.Equal(text, p.read(path)) { // as the file's unit, the gateway would make a default count as an edit
		p.planRestart(gatewayUnit)
	}
	return nil
}

// checkNoTraits rejects the settings that declare how the old S3 server behaves, because they are wrong for the new one.
func (p *planner) checkNoTraits() error {
	values, err := config.GatewayFormat.Values(p.read(gatewayFile))
	for _, name := range []string{
		"backend_access_key", "backend_type", "backend_probe_file", "backend_supports",
		"exact_keys", "trailing_checksums", "conditional_writes", "payload_verification",
	} {
		if values[name] != "" {
			return fmt.Errorf("%s: %s describes the old S3 server: remove that setting", gatewayFile, name)
		}
	}
	return err
}

// updateServerNames precedes all other changes, because the store rejects it if a bucket would become unreachable.
func (r *run) updateServerNames(ctx context.Context) error {
	store, err := r.connectAsAdministrator(ctx)
	if err != nil {
		return err
	}
	list, err := client.Get(ctx, store, v1.ListBackends)
	if err != nil {
		return err
	}
	isNamed := func(name string) bool {
		return slices.ContainsFunc(list.Backends, func(b v1.Backend) bool { return b.Name == name })
	}
	switch old := r.oldGateway.BackendName; {
	case r.options.AddStorage && !isNamed(r.addedName()):
		if err := r.checkOnlyGateway(ctx, store); err != nil {
			return err
		}
		_, err = client.Change(ctx, store, v1.AddBackend, v1.NewBackend{Name: r.addedName()})
	case !isNamed(r.addedName()): // the store was restored from an earlier backup
		return fmt.Errorf("the store has no S3 server %s: use --add-storage again, and move the buckets", r.addedName())
	case r.options.RemoveOldStorage && old != r.addedName() && isNamed(old):
		_, err = client.Change(ctx, store, v1.RemoveBackend, v1.None{}, v1.BackendName.Is(old))
	}
	return err
}

// checkOnlyGateway rejects the built-in server at a site with several gateways, because only this host can reach it.
func (r *run) checkOnlyGateway(ctx context.Context, store *client.Client) error {
	if !r.Added.Builtin {
		return nil
	}
	list, err := awaitReports(ctx, time.Second, func() (v1.Sidecars, error) { return client.Get(ctx, store, v1.ListSidecars) })
	if err != nil {
		return err
	}
	if len(list.SilentNodes) > 0 {
		return fmt.Errorf("the gateways of these nodes are unknown: %s: start those nodes first", strings.Join(list.SilentNodes, ", "))
	}
	var names []string
	for _, s := range list.Sidecars {
		if s.HasGateway && s.Connected && !slices.Contains(names, s.Name) {
			names = append(names, s.Name)
		}
	}
	if len(names) > 1 {
		return fmt.Errorf("only this host can reach the built-in S3 server, but the site has the gateways %s: "+
			"remove those of the other hosts, or use --shared", strings.Join(names, ", "))
	}
	return nil
}

// reportPolls is the number of seconds within which a gateway that has just joined reports itself.
const reportPolls = 15

// awaitReports lists the hosts. Until its first report, a gateway looks like a sidecar, so it polls while there is such a host.
func awaitReports(ctx context.Context, interval time.Duration, listHosts func() (v1.Sidecars, error)) (v1.Sidecars, error) {
	for polls := 0; ; polls++ {
		list, err := listHosts()
		if err != nil || polls == reportPolls || !slices.ContainsFunc(list.Sidecars, func(s v1.Sidecar) bool { return s.Connected && !s.HasGateway }) {
			return list, err
		}
		select {
		case <-ctx.Done():
			return list, ctx.Err()
		case <-time.After(interval):
		}
	}
}
