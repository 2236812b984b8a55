package config

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/doorward/doorward/internal/printable"
	"github.com/doorward/doorward/internal/textfile"
)

// parseWholeNumber parses the value of a numeric setting; see [textfile.Decimal].
func parseWholeNumber(text string) (int, error) {
	plain, err := textfile.Decimal(text)
	if err != nil {
		return 0, err
	}
	number, err := strconv.ParseInt(plain, 0, strconv.IntSize)
	if err != nil {
		return 0, fmt.Errorf("%q is not a whole number in the supported range", text)
	}
	return int(number), nil
}

// pathUsage matches the usage text of settings that name a file or directory.
var pathUsage = regexp.MustCompile("^[^`]*`(DIR|FILE|PATH)`")

// check rejects values that are valid but certainly unintended: `docker run --env-file` preserves quotation marks, and
// only a shell expands ~ and $HOME.
func (s Setting[C]) check(in *C) error {
	var values []string
	switch v := s.field(in).(type) {
	case *string:
		values = []string{*v}
	case *[]string:
		values = *v
	}
	for _, value := range values {
		switch {
		case textfile.Quoted(value):
			return fmt.Errorf("the value %s has quotation marks, which would become part of the value: remove them%s", printable.WithoutUser(value), existingDataHint(s, value))
		case pathUsage.MatchString(s.Usage) && value != "" && strings.ContainsRune("~$\"'“”„«", []rune(value)[0]):
			return fmt.Errorf("%s is not a path: only a shell interprets its first character: write the full path%s", value, existingDataHint(s, value))
		}
	}
	return nil
}

// existingDataHint returns a hint with the location of files that an earlier run wrote to such a path, or "".
func existingDataHint[C any](s Setting[C], value string) string {
	where, err := filepath.Abs(value)
	if err != nil || !pathUsage.MatchString(s.Usage) {
		return ""
	}
	if _, err := os.Stat(where); err != nil {
		return ""
	}
	return "; the existing data is in " + where + ": move it"
}

// TrialRegionFile is the file in the data directory of `doorward dev` that has the region of its S3 server.
const TrialRegionFile = "region"

var (
	// notInRegions are characters that no region has.
	notInRegions = regexp.MustCompile("[\\s\"'`“”„‘’«»,;/\\[\\]{}]")
	// awsRegion is a region of AWS, such as eu-central-1.
	awsRegion = regexp.MustCompile(`^[a-z]{2}(-[a-z]+)+-[0-9]+$`)
)

// validateRegions rejects names that no client signs for. Some systems have uppercase letters in regions, such as
// RegionOne, but AWS does not.
func validateRegions(setting string, regions ...string) error {
	for _, region := range regions {
		switch lower := strings.ToLower(region); {
		case notInRegions.MatchString(region):
			return fmt.Errorf("%s has %q: want the name of a region, such as us-east-1, with commas between regions", setting, region)
		case lower != region && awsRegion.MatchString(lower):
			return fmt.Errorf("%s has %q: clients sign for %s, in lower case", setting, region, lower)
		}
	}
	return nil
}
