package config

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/printable"
)

// selectSettings returns the settings of one S3 server, which come first, and the others that are named.
func selectSettings(others ...string) []Setting[Gateway] {
	end := slices.IndexFunc(GatewaySettings, func(s Setting[Gateway]) bool { return s.Name == "backend_name" })
	rest := slices.DeleteFunc(slices.Clone(GatewaySettings[end:]), func(s Setting[Gateway]) bool { return !slices.Contains(others, s.Name) })
	return slices.Concat(GatewaySettings[:end], rest)
}

// ProbeSettings returns the settings that a probe uses.
func ProbeSettings() []Setting[Gateway] {
	return selectSettings("backend_name", "more_backends", "state", "region")
}

// Backends returns the valid settings of each S3 server: g itself, and then those in MoreBackends.
func (g *Gateway) Backends() ([]*Gateway, error) {
	if err := g.validateBackend(); err != nil {
		return nil, err
	}
	more, err := g.loadMoreBackends()
	if err != nil {
		return nil, fmt.Errorf("more_backends: %w", err)
	}
	all := append([]*Gateway{g}, more...)
	if g.NewBuckets != "" && findBackend(all, g.NewBuckets) == nil {
		return nil, fmt.Errorf("new_buckets is %q: want backend_name, or the name of a file in more_backends without .yaml", g.NewBuckets)
	}
	return all, nil
}

func (g *Gateway) loadMoreBackends() (all []*Gateway, err error) {
	if g.MoreBackends == "" {
		return nil, nil
	}
	entries, err := os.ReadDir(g.MoreBackends)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		file := filepath.Join(g.MoreBackends, entry.Name())
		name, isSettings := strings.CutSuffix(entry.Name(), ".yaml")
		switch {
		case strings.HasSuffix(file, ".yml"):
			return nil, fmt.Errorf("%s would be ignored: rename it to end with .yaml", file)
		case !isSettings || strings.HasPrefix(entry.Name(), "."): // such as key files
			continue
		case name == g.BackendName:
			return nil, fmt.Errorf("%s has the name of the first server: rename the file, or change backend_name", file)
		}
		b := DefaultGateway()
		b.BackendName, b.State = name, g.State
		if _, err := load(selectSettings("region"), &b, file, func(string) string { return "" }, nil); err != nil {
			return nil, err
		}
		if err := b.validateBackend(); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		all = append(all, &b)
	}
	return all, nil
}

func findBackend(all []*Gateway, name string) *Gateway {
	if at := slices.IndexFunc(all, func(b *Gateway) bool { return b.BackendName == name }); at >= 0 {
		return all[at]
	}
	return nil
}

// FindBackend returns the settings of the S3 server with a name, or of the first for an empty name.
func (g *Gateway) FindBackend(name string) (*Gateway, error) {
	all, err := g.Backends()
	if err != nil {
		return nil, err
	}
	found := findBackend(all, cmp.Or(name, g.BackendName))
	if found == nil {
		return nil, fmt.Errorf("the gateway has no S3 server %q: name %s, or a file in more_backends without .yaml", name, g.BackendName)
	}
	return found, nil
}

// ProbePath returns the path of the file with the findings about the S3 server.
func (g *Gateway) ProbePath() string {
	return cmp.Or(g.ProbeFile, filepath.Join(g.State, "probe-"+g.BackendName+".json"))
}

// validateBackend checks the settings of one S3 server.
func (g *Gateway) validateBackend() error {
	switch {
	case g.Backend == "":
		return errors.New("backend is empty: set it to the URL of the S3 server, such as http://127.0.0.1:9000")
	case !isOriginURL(g.Backend) && g.SharedSocket() == "":
		return fmt.Errorf("backend is %q: want the URL of an S3 server without a path, such as http://127.0.0.1:9000, or unix:///SOCKET for a shared file system", printable.WithoutUser(g.Backend))
	case g.BackendKey == "":
		return errors.New("backend_key_file is empty: set it to a file with the S3 server's ACCESSKEY:SECRET")
	case g.Region == "":
		return errors.New("region is empty: set it to the region of the S3 server, such as us-east-1")
	}
	if err := iam.CheckBackendName(g.BackendName); err != nil {
		return fmt.Errorf("backend_name: %s", err.Message)
	}
	if _, err := compat.ParseType(g.BackendType); err != nil {
		return fmt.Errorf("backend_type: %w", err)
	}
	if _, err := compat.Declare(g.Supports, false); err != nil {
		return fmt.Errorf("backend_supports: %w", err)
	}
	if err := gateway.AES256Mode(g.AES256).Validate(); err != nil {
		return fmt.Errorf("aes256_requests: %w", err)
	}
	return nil
}

// CheckMoreBackends returns the probable mistakes in the settings of the S3 servers that do not keep a gateway from starting.
func (g *Gateway) CheckMoreBackends() (warnings []string) {
	all, err := g.Backends()
	if err != nil || g.MoreBackends == "" {
		return nil
	}
	for n, b := range all {
		isSame := func(other *Gateway) bool {
			return strings.EqualFold(strings.TrimSuffix(other.Backend, "/"), strings.TrimSuffix(b.Backend, "/"))
		}
		if at := slices.IndexFunc(all[:n], isSame); at >= 0 {
			warnings = append(warnings, fmt.Sprintf("the S3 servers %s and %s both have the address %s: if they are one server, correct %[2]s.yaml, "+
				"and do not delete the buckets that the status calls copies", all[at].BackendName, b.BackendName, b.Backend))
		}
	}
	entries, _ := os.ReadDir(g.MoreBackends) // Backends has just read it
	for _, entry := range entries {
		name := entry.Name()
		extension := filepath.Ext(strings.TrimSpace(name))
		isMisnamed := slices.Contains([]string{".yaml", ".yml", ".json", ".conf", ".txt"}, strings.ToLower(extension)) && !strings.HasSuffix(name, ".yaml")
		isUsed := slices.ContainsFunc(all, func(b *Gateway) bool {
			return filepath.Base(b.BackendKey) == name || filepath.Base(b.ProbeFile) == name
		})
		if (isMisnamed || extension == "") && !isUsed && !entry.IsDir() && !strings.HasPrefix(name, ".") {
			warnings = append(warnings, fmt.Sprintf("%s is ignored: if it describes an S3 server, rename it to end with .yaml", filepath.Join(g.MoreBackends, name)))
		}
	}
	return warnings
}
