package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/private"
	"github.com/doorward/doorward/fileserver/shared"
)

const usage = `Usage:
  doorward-s3 --service [OPTIONS] ADDRESS DIR     for a directory that belongs to the server, with ACCESSKEY:SECRET on standard input
  doorward-s3 --volume [OPTIONS] ADDRESS DIR      as the Helm chart starts it, with ACCESSKEY:SECRET in DOORWARD_S3_KEY
  doorward-s3 --shared [OPTIONS] SOCKET DIR       for a directory in which users also work from a shell
  doorward-s3 --verify [--strict] [--objects DIR] DIR
                                                  check all objects and versions in the DIR of --service, or in a copy of it
  doorward-s3 --prune-values [--dry-run] [--objects DIR] DIR
                                                  move unused large metadata to DIR/backend/pruned, while the server is stopped
  doorward-s3 --version
`

var errUsage = errors.New("invalid arguments")

// minUploadExpiry keeps a mistyped unit from ending the uploads of active clients.
const minUploadExpiry = time.Minute

// minVersionExpiry keeps a mistyped unit, such as 6m for six months, from removing every old version.
const minVersionExpiry = 24 * time.Hour

// defaultSnapshotFolders are those of CephFS, NetApp, GPFS and ZFS.
const defaultSnapshotFolders = ".snap,.snapshot,.snapshots,.zfs"

// options are the arguments of the command.
type options struct {
	server       fileserver.Config
	isShared     bool
	private      private.Config
	shared       shared.Config
	keyFile      string
	volume       string
	generatedKey string // a file
	noSync       bool
	umask        uint32
}

// parseOptions writes the usage to log if it is requested, or if the arguments are invalid.
func parseOptions(args []string, log io.Writer) (*options, error) {
	o := &options{umask: 0o077} // all files are private to this user
	flags := flag.NewFlagSet("doorward-s3", flag.ContinueOnError)
	flags.SetOutput(log)
	flags.Usage = func() {
		fmt.Fprint(log, usage, "Options:\n")
		flags.PrintDefaults()
	}
	o.addCommonFlags(flags)
	const count = 2 // arguments after the options
	var setArguments func([]string) error
	switch {
	case len(args) > 0 && args[0] == "--shared":
		args = args[1:]
		setArguments = o.setShared
		o.addSharedFlags(flags)
	case len(args) > 0 && args[0] == "--service":
		args = args[1:]
		setArguments = o.setService
		o.addPrivateFlags(flags)
	case len(args) > 0 && args[0] == "--volume":
		args = args[1:]
		setArguments = o.setVolume
		flags.StringVar(&o.generatedKey, "generate-key", "", "`FILE` with the access key, which is generated if it is missing. ADDRESS can then be on a private network of containers")
		o.addPrivateFlags(flags)
	default:
		o.addPrivateFlags(flags)
	}
	if options := len(args) - count; options > 0 {
		args = slices.Concat(cutComment(args[:options]), args[options:])
	}
	if err := flags.Parse(args); err == flag.ErrHelp {
		return nil, err
	} else if err != nil {
		return nil, fmt.Errorf("%w: %v", errUsage, err)
	}
	if setArguments == nil {
		flags.Usage()
		return nil, fmt.Errorf("%w: the first must be --service, --volume, --shared, --verify or --prune-values", errUsage)
	}
	if flags.NArg() != count {
		flags.Usage()
		return nil, fmt.Errorf("%w: want %d after the options, got %q", errUsage, count, flags.Args())
	}
	if expiry := o.private.VersionExpiry; (expiry.Age == 0) != (expiry.Buckets == nil) {
		return nil, fmt.Errorf("%w: set both --expire-versions and --expire-versions-in, which names the buckets or is * for all", errUsage)
	}
	return o, setArguments(flags.Args())
}

// cutComment removes a comment from the options. The units take them from a line OPTIONS=… of an environment file, and systemd
// passes a comment at the end of that line as further words. After a closing quote, it joins the # to the last option. A # in
// the middle of a path is part of the path.
func cutComment(words []string) []string {
	for i, word := range words {
		before, after, found := strings.Cut(word, "#")
		switch {
		case !found, strings.Contains(before, "/") && after != "":
		case before == "":
			return words[:i]
		default:
			return append(words[:i:i], before)
		}
	}
	return words
}

func (o *options) addCommonFlags(flags *flag.FlagSet) {
	flags.BoolVar(&o.noSync, "no-sync", false, "acknowledge changes before they are on the disk, for scratch data")
	flags.Func("expire-uploads", "remove a multipart upload that has received no part for this `DURATION`, such as 7d or 12h (default: never)", func(text string) (err error) {
		o.server.UploadExpiry, err = parseExpiry(text)
		return err
	})
}

func (o *options) addPrivateFlags(flags *flag.FlagSet) {
	o.private.Reserve = private.DefaultReserve
	flags.Func("reserve", "reject uploads that would leave less than this `SIZE` free, or than a quarter of the disk if that is less (default 256MiB)", func(text string) (err error) {
		o.private.Reserve, err = parseSize(text)
		return err
	})
	expiry := &o.private.VersionExpiry
	flags.Func("expire-versions", "permanently remove a version that was replaced or deleted this `DURATION` ago, such as 90d (default: never)", func(text string) (err error) {
		if expiry.Age != 0 {
			return errors.New("one duration applies to all named buckets, so set it only once")
		}
		expiry.Age, err = parseExpiry(text)
		if err != nil || expiry.Age < minVersionExpiry {
			return errors.New("want a duration of at least one day in the unit d or h, such as 90d")
		}
		return nil
	})
	flags.Func("expire-versions-in", "comma-separated `BUCKETS` to which --expire-versions applies, or * for all", func(list string) error {
		expiry.Buckets = append(expiry.Buckets, strings.Split(list, ",")...)
		return expiry.CheckBuckets()
	})
}

func (o *options) addSharedFlags(flags *flag.FlagSet) {
	o.shared.MinUID = 1000
	o.shared.SnapshotFolders = strings.Split(defaultSnapshotFolders, ",")
	o.umask = 0o027
	flags.StringVar(&o.keyFile, "key-file", "", "`FILE` with ACCESSKEY:SECRET; - is standard input. Without it, the server stops when standard input is closed")
	flags.StringVar(&o.shared.Buckets, "buckets", "", "`FILE` that maps further buckets to directories, with one line BUCKET DIRECTORY [state=DIRECTORY] for each")
	flags.StringVar(&o.shared.State, "state", "", "private `DIR` for locks and unfinished uploads, for a read-only tree (default: .doorward in the served directory)")
	flags.BoolVar(&o.shared.ReadLinks, "read-links", false, "serve symbolic links to files of the same bucket and owner")
	flags.BoolVar(&o.shared.FolderObjects, "folder-objects", false, "list folders from a shell as folder objects, so that clients such as Spark can delete them")
	flags.Func("snapshot-folders", "comma-separated `NAMES` of folders that are served only if an S3 request has created them, or none (default "+defaultSnapshotFolders+")", func(list string) (err error) {
		o.shared.SnapshotFolders, err = parseFolderNames(list)
		return err
	})
	flags.Func("min-uid", "the lowest `UID` and gid that the server applies (default 1000)", func(text string) (err error) {
		o.shared.MinUID, err = parseID(text)
		return err
	})
	flags.Func("allow-gids", "comma-separated `GIDS` below --min-uid that the server applies too, such as 100", func(list string) error {
		for text := range strings.SplitSeq(list, ",") {
			gid, err := parseID(text)
			if err != nil {
				return err
			}
			o.shared.GIDs = append(o.shared.GIDs, gid)
		}
		return nil
	})
	flags.Func("umask", "octal `MASK` for new files in folders without a default ACL (default 027)", func(text string) error {
		mask, err := strconv.ParseUint(text, 8, 32)
		o.umask = uint32(mask)
		if err != nil || mask > 0o077 {
			return errors.New("want an octal number up to 077, such as 007")
		}
		return nil
	})
}

// setService takes a directory with the folders s3 and backend, as the data directory of `doorward dev --s3` has them.
// The server has no TLS, so its address must be a loopback address. Containers that share a generated key have their own network.
func (o *options) setService(args []string) error {
	if parsed, err := netip.ParseAddrPort(args[0]); err != nil || !parsed.Addr().IsLoopback() && o.generatedKey == "" {
		return fmt.Errorf("address %q: want a loopback address with a port, such as 127.0.0.1:9000", args[0])
	}
	o.server.Address = args[0]
	o.keyFile = "-"
	o.private.Objects = filepath.Join(args[1], "s3")
	o.private.Metadata = filepath.Join(args[1], "backend")
	return nil
}

func (o *options) setShared(args []string) error {
	o.isShared = true
	o.shared.Dir = args[1]
	o.server.SocketMode = 0o660 // for the gateway's group
	socket := args[0]
	if !filepath.IsAbs(socket) || strings.Contains(socket, ":") {
		return fmt.Errorf("socket %q: want an absolute path without a colon", socket) // otherwise it may be parsed as HOST:PORT
	}
	o.server.Address = socket
	return nil
}

func parseFolderNames(list string) ([]string, error) {
	if list == "none" {
		return nil, nil
	}
	names := strings.Split(list, ",")
	for _, name := range names {
		if strings.Trim(name, ".") == "" || strings.ContainsAny(name, "/; ") || name != strings.TrimSpace(name) {
			return nil, errors.New("want comma-separated names without slashes and spaces, such as .snap,.zfs, or none")
		}
	}
	return names, nil
}

func parseID(text string) (uint32, error) {
	id, err := strconv.ParseUint(text, 10, 31)
	if err != nil || id == 0 {
		return 0, errors.New("want a positive number: the server never applies root's ID 0")
	}
	return uint32(id), nil
}

// parseExpiry accepts Go's durations, whole days, and 0 for no expiration.
func parseExpiry(text string) (time.Duration, error) {
	if days, ok := strings.CutSuffix(text, "d"); ok {
		if n, err := strconv.ParseUint(days, 10, 16); err == nil {
			text = fmt.Sprint(24*n, "h")
		}
	}
	expiry, err := time.ParseDuration(text)
	if err != nil || expiry != 0 && expiry < minUploadExpiry {
		return 0, errors.New("want a duration of at least 1m in one of the units m, h and d, such as 7d or 12h, or 0 for no expiration")
	}
	return expiry, nil
}

var sizeUnits = map[string]int64{"m": 1 << 20, "mib": 1 << 20, "mb": 1e6, "g": 1 << 30, "gib": 1 << 30, "gb": 1e9, "t": 1 << 40, "tib": 1 << 40, "tb": 1e12}

// parseSize requires a unit, except for 0, because a number of bytes would be too small by mistake.
func parseSize(text string) (int64, error) {
	number := strings.TrimRightFunc(text, unicode.IsLetter)
	count, err := strconv.ParseUint(number, 10, 22)
	unit := sizeUnits[strings.ToLower(text[len(number):])]
	if err != nil || unit == 0 && text != "0" {
		return 0, errors.New("want a whole number with the unit MiB, GiB or TiB, such as 2GiB, or 0 for no reserve")
	}
	return int64(count) * unit, nil
}
