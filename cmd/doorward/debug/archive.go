// Package debug collects the archive of `doorward debug`. A source that fails or hangs costs only its own files, and the
// archive lists them with the reason.
package debug

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// folder contains all files of an archive.
const folder = "doorward-debug/"

// Manifest is the file manifest.json.
type Manifest struct {
	Created   time.Time `json:"created"`
	Version   string    `json:"version"` // of the command
	Platform  string    `json:"platform"`
	Host      string    `json:"host"`
	Processes []Process `json:"processes"`
	Missing   []Missing `json:"missing"`
}

// Missing is a file or folder that could not be collected.
type Missing struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// Archive holds the collected files in memory. It is safe for concurrent use.
type Archive struct {
	mu       sync.Mutex
	manifest Manifest
	files    map[string][]byte
}

// New returns an empty archive.
func New(version, platform, host string) *Archive {
	return &Archive{
		manifest: Manifest{Created: time.Now().UTC().Truncate(time.Second), Version: version, Platform: platform, Host: host, Processes: []Process{}, Missing: []Missing{}},
		files:    map[string][]byte{},
	}
}

// Add adds a file after redacting it, or lists it as missing if err is not nil.
func (a *Archive) Add(name string, content []byte, err error) {
	if err != nil {
		a.AddMissing(name, err)
		return
	}
	content = redactFile(name, content)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.files[name] = content
}

// AddJSON is [Archive.Add] for a value.
func (a *Archive) AddJSON(name string, value any, err error) {
	var content []byte
	if err == nil {
		content, err = json.MarshalIndent(value, "", "  ")
	}
	a.Add(name, append(content, '\n'), err)
}

// AddMissing lists a file or folder as missing.
func (a *Archive) AddMissing(name string, reason error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.manifest.Missing = append(a.manifest.Missing, Missing{name, redactText(reason.Error())})
}

func (a *Archive) addProcess(p Process) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.manifest.Processes = append(a.manifest.Processes, p)
}

// Write writes the archive as a gzipped tar file, and returns its manifest. Call it when collection has finished.
func (a *Archive) Write(to io.Writer) (Manifest, error) {
	slices.SortFunc(a.manifest.Missing, func(x, y Missing) int { return strings.Compare(x.Name, y.Name) })
	slices.SortFunc(a.manifest.Processes, func(x, y Process) int { return strings.Compare(x.Folder, y.Folder) })
	a.AddJSON("manifest.json", a.manifest, nil)
	compressor := gzip.NewWriter(to)
	files := tar.NewWriter(compressor)
	for _, name := range slices.Sorted(maps.Keys(a.files)) {
		header := &tar.Header{Name: folder + name, Mode: 0o600, Size: int64(len(a.files[name])), ModTime: a.manifest.Created}
		if err := files.WriteHeader(header); err != nil {
			return Manifest{}, err
		}
		if _, err := files.Write(a.files[name]); err != nil {
			return Manifest{}, err
		}
	}
	return a.manifest, errors.Join(files.Close(), compressor.Close())
}
