package compat

import (
	"slices"
	"testing"
)

func TestEveryServerHasAProfile(t *testing.T) {
	for _, server := range Products() {
		if _, found := profiles[server]; !found {
			t.Errorf("%s has no row in profiles, so it would get no guard", server)
		}
	}
}

// cloudServices cannot run in a test. They keep the operations and the exact keys that their vendors document.
var cloudServices = []Product{BackblazeB2, CloudflareR2, GoogleCloud, Wasabi}

func TestANameRemovesNoGuardUnlessTheServerIsTested(t *testing.T) {
	const newestRelease = 1 << 20
	unknown := Unknown.Behavior(0)
	for _, p := range Products() {
		if p == AmazonS3 || slices.Contains(Tested, p) {
			continue
		}
		b := p.Behavior(newestRelease)
		var dropped Hazard
		if slices.Contains(cloudServices, p) {
			dropped = CreatesBuckets | ListsOutsidePrefix
		}
		if missing := unknown.Hazards &^ b.Hazards; missing != dropped || b.Checksums || b.VerifiesPayload || p.HasKnownHazards() {
			t.Errorf("%s lacks the hazards %b, or is trusted to verify bodies", p, missing)
		}
		if !slices.Contains(cloudServices, p) && (b.ExactKeys || b.Supports != unknown.Supports || p.StoresNoTags()) {
			t.Errorf("%s gets operations or keys by its name alone", p)
		}
	}
}

func TestNamesAreReservedOnlyWhereTheServerUsesThem(t *testing.T) {
	for key, server := range map[string]Product{
		".sgwtmp": Versitygw, ".sgwtmp/multipart/a": Versitygw, ".uploads/a/0001.part": SeaweedFS, "a/doc.versions/v_1": SeaweedFS,
		"doc.versions": SeaweedFS, "a__XLDIR__": MinIO,
		"a/.sgwtmp": Versitygw, ".sgwtmp2": "", "a/.uploads/1": SeaweedFS, "a.uploads": "", "doc.versions.txt": "",
	} {
		for p := range profiles {
			if got := p.ReservedName(key) != ""; got != p.IsNamed(server) {
				t.Errorf("%q is reserved at %s: %v", key, p, got)
			}
		}
	}
}
