package setup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/cluster"
)

func TestOnlyANewCopyOfARejectedKeyIsRemoved(t *testing.T) {
	rejected := fmt.Errorf("join at store-1:8471: %v", cluster.ErrRootKey)
	for _, row := range []struct {
		hadKey, isKept bool
		err            error
	}{
		{err: rejected},
		{err: rejected, hadKey: true, isKept: true},
		{err: errors.New("connection refused"), isKept: true},
	} {
		path := filepath.Join(t.TempDir(), "encryption.key")
		if err := os.WriteFile(path, []byte("secret of ca"), 0o600); err != nil {
			t.Fatal(err)
		}
		h := newHost(t)
		h.replace(t, serverFile, "file: "+encryptionFile, "file: "+path)
		if row.hadKey {
			h.put(path, "secret of ca")
		}
		if err := h.plan(t, asNode).removeRejectedKey(row.err); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(path); (err == nil) != row.isKept {
			t.Errorf("%+v: %v", row, err)
		}
	}
}

func TestTheResultNamesTheStepsThatAreLeft(t *testing.T) {
	for _, row := range []struct {
		options       Options
		keyFile, want string
	}{
		{builtin, adminKeyFile, ""},
		{trial, rootKeyFile, "mv admin.new " + adminKeyFile},
		{asNode, "", "add https://a.example.org:8470 to the setting console"},
		{installations["gateway"], "", ""},
	} {
		r := &run{plan: newHost(t).plan(t, row.options), result: Result{KeyFile: row.keyFile}}
		result := r.completeResult()
		if !strings.Contains(result.String(), row.want) || (row.want == "") != (result.Advice == nil) {
			t.Errorf("%+v:\n%s", row.options, result)
		}
	}
}

func TestAnErrorOfTheS3ServerNamesTheCallersInput(t *testing.T) {
	r := &run{options: &existing}
	for said, want := range map[string]string{
		"SignatureDoesNotMatch: check backend_key_file":                 "check /root/a.key",
		"AuthorizationHeaderMalformed: set region (--region) to garage": "set --region to garage",
		"/run/.setup-1 is empty":                                        "/root/a.key is empty",
	} {
		if got := r.describeBackendFailure(errors.New(said), "/run/.setup-1"); !strings.HasSuffix(got.Error(), want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
