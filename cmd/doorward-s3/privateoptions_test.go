package main

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestOptionsOfTheBuiltInServer(t *testing.T) {
	for line, want := range map[string]string{
		"":               "268435456 {0s []}",
		"--reserve 2GiB": "2147483648 {0s []}",
		"--reserve 0":    "0 {0s []}",
		"--reserve 256":  "with the unit",
		"--reserve -1G":  "with the unit",

		"--expire-versions 30d --expire-versions-in dumps,logs": "{720h0m0s [dumps logs]}",
		"--expire-versions-in * --expire-versions 24h":          "{24h0m0s [*]}",
		"--expire-versions 30d":                                 "set both",
		"--expire-versions-in dumps":                            "set both",
		"--expire-versions 23h --expire-versions-in dumps":      "at least one day",
		"--expire-versions 0 --expire-versions-in dumps":        "at least one day",
		"--expire-versions 1d --expire-versions-in dumps,*":     "not the name of a bucket",
		"--expire-versions 1d --expire-versions-in dump*":       "not the name of a bucket",
		"--expire-versions 1d --expire-versions-in dumps/old":   "not the name of a bucket",
		"--expire-versions 1d --expire-versions-in=":            "not the name of a bucket",

		"--expire-versions 365d --expire-versions-in dumps --expire-versions 1d --expire-versions-in logs": "only once",
	} {
		for _, form := range []string{"--service %s 127.0.0.1:9000 /data", "--volume %s 127.0.0.1:9000 /data"} {
			o, err := parseOptions(strings.Fields(fmt.Sprintf(form, line)), io.Discard)
			got := fmt.Sprint(err)
			if err == nil {
				got = fmt.Sprint(o.private.Reserve, o.private.VersionExpiry)
			}
			if !strings.Contains(got, want) {
				t.Errorf("%q: got %s, want %s", line, got, want)
			}
		}
	}
}

func checkSize(t *testing.T, text string) {
	size, err := parseSize(text)
	isZero := strings.HasPrefix(text, "0") && !strings.ContainsAny(text, "123456789")
	if err == nil && size < 1e6 && !(isZero && size == 0) {
		t.Errorf("%q is %d bytes", text, size)
	}
}

func FuzzSizes(f *testing.F) {
	for _, seed := range []string{"0", "256MiB", "4194303T", "99999999TiB", "1.5G", "G"} {
		f.Add(seed)
	}
	f.Fuzz(checkSize)
}

func TestNoSizeOverflows(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for _, unit := range slices.Sorted(maps.Keys(sizeUnits)) {
		for range 200 {
			checkSize(t, fmt.Sprint(random.Uint64()>>random.IntN(64), unit))
		}
	}
}
