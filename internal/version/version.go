// Package version reports the version of the running program. The file VERSION has the number of the next release.
package version

import (
	_ "embed"
	"regexp"
	"runtime/debug"
	"strings"
)

//go:embed VERSION
var number string

// stamp is the output of deploy/package/version, which the Makefile passes to the linker.
var stamp string

// pseudoVersion matches the time and the commit in a module's version. `go install MODULE@VERSION` records them only there.
var pseudoVersion = regexp.MustCompile(`[-.]([0-9]{14})-([0-9a-f]{12})$`)

// String returns the tag of a release, such as v1.2.0, or a prerelease such as v1.2.0-dev.20270131120000.g0123456789ab.
func String() string {
	if stamp != "" {
		return stamp
	}
	return describeBuild("v"+strings.TrimSpace(number), readBuild())
}

// Revision returns the commit that the Go toolchain recorded, or "".
func Revision() string { return findSetting(readBuild(), "vcs.revision") }

// describeBuild returns the version of a program that `go build` or `go install` built without a stamp.
func describeBuild(tag string, build *debug.BuildInfo) string {
	if build.Main.Version == tag {
		return tag
	}
	if parts := pseudoVersion.FindStringSubmatch(build.Main.Version); parts != nil {
		return tag + "-dev." + parts[1] + ".g" + parts[2]
	}
	revision := findSetting(build, "vcs.revision")
	if len(revision) < 12 {
		return tag + "-dev"
	}
	digits := strings.NewReplacer("-", "", "T", "", ":", "", "Z", "").Replace(findSetting(build, "vcs.time"))
	return tag + "-dev." + digits + ".g" + revision[:12]
}

func readBuild() *debug.BuildInfo {
	if build, ok := debug.ReadBuildInfo(); ok {
		return build
	}
	return &debug.BuildInfo{}
}

func findSetting(build *debug.BuildInfo, key string) string {
	for _, setting := range build.Settings {
		if setting.Key == key {
			return setting.Value
		}
	}
	return ""
}
