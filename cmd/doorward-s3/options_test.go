package main

import (
	"io"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

// e2e/install runs the service itself.
func TestTheServiceNeedsALoopbackAddressAndAKey(t *testing.T) {
	for address, want := range map[string]string{
		":9000": "loopback", "0.0.0.0:9000": "loopback", "[::]:9000": "loopback", "127.0.0.1": "loopback", "127.0.0.1:9000": "ACCESSKEY:SECRET",
	} {
		if err := run([]string{"--service", address, t.TempDir()}, strings.NewReader("no key"), t.Output()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error about %s", address, err, want)
		}
	}
}

// modes has the arguments before and after the options.
var modes = [][2]string{{"--volume", "127.0.0.1:9000 dir"}, {"--service", "127.0.0.1:9000 dir"}, {"--shared", "/socket dir"}}

func TestEachModeSyncsAndKeepsUploadsUnlessAnOptionIsSet(t *testing.T) {
	for _, mode := range modes {
		for flags, want := range map[string]time.Duration{"": 0, "--no-sync --expire-uploads 7d": 7 * 24 * time.Hour} {
			o, err := parseOptions(strings.Fields(mode[0]+" "+flags+" "+mode[1]), io.Discard)
			if err != nil || o.noSync != (flags != "") || o.server.UploadExpiry != want {
				t.Errorf("%q with %q: %+v, %v", mode, flags, o, err)
			}
		}
	}
}

func TestACommentAfterTheOptionsIsIgnored(t *testing.T) {
	for _, options := range []string{"--expire-uploads 7d", "--expire-uploads 7d # not --no-sync", "--expire-uploads=7d #why", "--expire-uploads 7d# a/b", "--expire-uploads 7d#a/b"} {
		for _, mode := range modes {
			o, err := parseOptions(strings.Fields(mode[0]+" "+options+" "+mode[1]), io.Discard)
			if err != nil || o.noSync || o.server.UploadExpiry != 7*24*time.Hour {
				t.Errorf("%q with %q: %+v, %v", mode, options, o, err)
			}
		}
	}
	for options, want := range map[string]string{"--buckets /etc/a#b": "/etc/a#b", "--buckets /etc/a# why": "/etc/a", "# --buckets /etc/a": ""} {
		o, err := parseOptions(strings.Fields("--shared "+options+" /socket #dir"), io.Discard)
		if err != nil || o.shared.Buckets != want || o.shared.Dir != "#dir" {
			t.Errorf("%q: %+v, %v", options, o, err)
		}
	}
}

func FuzzCutComment(f *testing.F) {
	f.Add("--buckets /a#b --umask 007# why")
	f.Fuzz(func(t *testing.T, line string) {
		words := strings.Fields(line)
		whole, cut := strings.Join(words, " "), strings.Join(cutComment(words), " ")
		rest, isPrefix := strings.CutPrefix(whole, cut)
		if !isPrefix || rest != "" && !strings.HasPrefix(strings.TrimSpace(rest), "#") {
			t.Errorf("%q becomes %q", whole, cut)
		}
	})
}

func TestTheStartReportsThatSyncingIsOff(t *testing.T) {
	for _, noSync := range []bool{false, true} {
		var log strings.Builder
		o := &options{noSync: noSync}
		o.private.Objects, o.private.Metadata = t.TempDir(), t.TempDir()
		files, err := openBackend(o, slog.New(slog.NewTextHandler(&log, nil)))
		if err != nil {
			t.Fatal(err)
		}
		files.Shutdown()
		if strings.Contains(log.String(), "syncing is off") != noSync || (o.private.Disk != nil) != noSync {
			t.Errorf("with --no-sync=%v, the log is %q", noSync, &log)
		}
	}
}

func TestExpiryNeedsAUnit(t *testing.T) {
	for text, want := range map[string]time.Duration{"0": 0, "1m": time.Minute, "12h": 12 * time.Hour, "30d": 720 * time.Hour} {
		if got, err := parseExpiry(text); err != nil || got != want {
			t.Errorf("%q is %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "7", "7s", "-1h", "-1d", "d", "1w", "999999d"} {
		if _, err := parseExpiry(text); err == nil || !strings.Contains(err.Error(), "such as 7d") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzParseExpiry(f *testing.F) {
	random, pieces := rand.New(rand.NewPCG(1, 0)), []string{"", "0", "7", "65535", "-", ".", "d", "h", "m", "ns"}
	for range 300 {
		f.Add(pieces[random.IntN(len(pieces))] + pieces[random.IntN(len(pieces))] + pieces[random.IntN(len(pieces))])
	}
	f.Fuzz(func(t *testing.T, text string) {
		if expiry, _ := parseExpiry(text); expiry != 0 && expiry < minUploadExpiry {
			t.Errorf("%q is %v", text, expiry)
		}
	})
}

func TestAnOptionReplacesTheSnapshotFolders(t *testing.T) {
	for option, want := range map[string]string{"--read-links": ".snap .snapshot .snapshots .zfs", "--snapshot-folders=~snapshot,.zfs": "~snapshot .zfs", "--snapshot-folders=none": ""} {
		o, err := parseOptions([]string{"--shared", option, "/socket", "dir"}, io.Discard)
		if err != nil || strings.Join(o.shared.SnapshotFolders, " ") != want {
			t.Errorf("%s: %+v, %v", option, o, err)
		}
	}
	for _, list := range []string{"", ".snap,", ".zfs/snapshot", ".snap, .zfs", ".snap .zfs", ".snap;.zfs", "."} {
		if _, err := parseFolderNames(list); err == nil {
			t.Errorf("%q is accepted", list)
		}
	}
}
