package setup

import (
	"slices"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
)

var removeOld = Options{RemoveOldStorage: true}

func adding(o Options) Options {
	o.AddStorage = true
	return o
}

func TestAddedStorageKeepsItsOwnKeyAndAddressWhenItBecomesTheOnlyOne(t *testing.T) {
	for _, row := range []struct {
		options   Options
		name, url string
	}{
		{builtin, "builtin", "http://127.0.0.1:8479"},
		{shared, "shared", "unix:///run/doorward-s3/srv-data.sock"},
	} {
		key, description := settingsDir+row.name+".key", backendsDir+"/"+row.name+".yaml"
		h := newHost(t)
		h.finish(t, existing)
		checkInterruptions(t, "adding "+row.name, h, adding(row.options))
		h.finish(t, adding(row.options))
		h.expect(t, gatewayFile, map[string]string{"backend": existing.Backend, "backend_key_file": backendKeyFile, "new_buckets": row.name})
		dropIn := h.get(unitsDir + row.options.fileServerUnit() + ".d/added.conf")
		if h.get(description) != "backend: "+row.url+"\nbackend_key_file: "+key+"\n" || !strings.Contains(dropIn, key) {
			t.Errorf("description %q, drop-in %q", h.get(description), dropIn)
		}
		if _, err := h.tryPlan(row.options); err == nil {
			t.Error("the old storage is dropped without a query of its buckets")
		}
		checkInterruptions(t, "only "+row.name, h, removeOld)
		if p := h.finish(t, removeOld); len(p.edits) > 0 || h.get(description) != "" {
			t.Errorf("edits %q, description %q", p.edits, h.get(description))
		}
		h.expect(t, gatewayFile, map[string]string{
			"backend": row.url, "backend_name": row.name, "backend_key_file": key, "region": "us-east-1", "regions": existing.Region,
		})
		for _, again := range []Options{{}, row.options, adding(row.options), removeOld} {
			if p := h.plan(t, again); len(p.files) != 2 { // the record, twice
				t.Errorf("%+v writes %d files", again, len(p.files))
			}
		}
	}
}

func TestTheTraitsOfTheOldServerDoNotPassToTheNewOne(t *testing.T) {
	h := newHost(t)
	h.finish(t, existing)
	h.finish(t, adding(builtin))
	h.put(gatewayFile, h.get(gatewayFile)+"exact_keys: true\n")
	if _, err := h.tryPlan(removeOld); err == nil || !strings.Contains(err.Error(), "exact_keys describes the old") {
		t.Errorf("got %v", err)
	}
}

func TestAGatewayThatHasJustJoinedIsAwaited(t *testing.T) {
	for reportsAt, wantPolls := range map[int]int{0: 1, 3: 4, 1000: reportPolls + 1} {
		polls := 0
		list, err := awaitReports(t.Context(), 0, func() (v1.Sidecars, error) {
			hosts := []v1.Sidecar{{Connected: true, HasGateway: true}, {Connected: true, HasGateway: polls >= reportsAt}, {Name: "gone"}}
			polls++
			return v1.Sidecars{Sidecars: hosts}, nil
		})
		if err != nil || polls != wantPolls || list.Sidecars[1].HasGateway != (reportsAt < reportPolls) {
			t.Errorf("a report at poll %d: %d polls, %+v, %v", reportsAt, polls, list, err)
		}
	}
}

func TestEncryptedDisksCanBeDeclaredForStorageThatWasAddedEarlier(t *testing.T) {
	const description = backendsDir + "/builtin.yaml"
	h := newHost(t)
	h.finish(t, existing)
	h.finish(t, adding(builtin))
	edited := h.get(description) + "# by hand\nmeasure_quotas_only: true\n"
	h.put(description, edited)
	encrypted := adding(builtin)
	encrypted.DisksEncrypted = true
	checkInterruptions(t, "encrypted disks", h, encrypted)
	p := h.finish(t, encrypted)
	if got := h.get(description); got != edited+"aes256_requests: disks_encrypted\n" || len(p.edits) > 0 || !slices.Contains(p.record.Restart, gatewayUnit) {
		t.Errorf("description %q, edits %q, restarts %q", got, p.edits, p.record.Restart)
	}
	h.expect(t, gatewayFile, map[string]string{aes256Setting: "reject"})

	h.put(description, edited+"aes256_requests: reject\n")
	if h.finish(t, Options{}); !strings.HasSuffix(h.get(description), "reject\n") {
		t.Errorf("a run without the flag overrides an edit: %q", h.get(description))
	}
}
