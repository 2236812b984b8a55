// Package download selects the bytes of a download or a copy, and sends them.
package download

import (
	"errors"
	"math"
	"net/http"
	"strconv"
	"strings"

	"github.com/doorward/doorward/fileserver/internal/fault"
)

// Range is a part of an object.
type Range struct{ Start, Length int64 }

// absent stands for the missing side of a range.
const absent = -1

// parseBounds reads bytes=FIRST-LAST, of which one side can be missing.
func parseBounds(header string) (first, last int64, isValid bool) {
	bounds, hasUnit := strings.CutPrefix(header, "bytes=")
	before, after, hasHyphen := strings.Cut(bounds, "-")
	first, isFirstValid := parseBound(before)
	last, isLastValid := parseBound(after)
	isOrdered := first <= last || last == absent
	return first, last, hasUnit && hasHyphen && isFirstValid && isLastValid && isOrdered && bounds != "-"
}

func parseBound(text string) (bound int64, isValid bool) {
	if text == "" {
		return absent, true
	}
	n, err := strconv.ParseUint(text, 10, 63)
	if errors.Is(err, strconv.ErrRange) && strings.Trim(text, "0123456789") == "" {
		return math.MaxInt64, true
	}
	return int64(n), err == nil
}

// ParseRange returns the bytes that the header Range selects. As S3 does, it ignores an invalid header, and one with several ranges.
func ParseRange(header string, size int64) (_ Range, isPartial bool, _ error) {
	first, last, isValid := parseBounds(header)
	switch {
	case !isValid, first == absent && last > 0 && size == 0:
		return Range{0, size}, false, nil
	case first == absent:
		first, last = max(size-last, 0), size-1
	case last == absent || last >= size:
		last = size - 1
	}
	if first >= size { // the AWS CRT needs the size of an empty object to repeat the download without a range
		return Range{}, false, fault.New("InvalidRange", http.StatusRequestedRangeNotSatisfiable, "The range lies outside the object.",
			"RangeRequested", header, "ActualObjectSize", strconv.FormatInt(size, 10))
	}
	return Range{first, last - first + 1}, true, nil
}

// ParseCopyRange returns the bytes that x-amz-copy-source-range selects, or all if it is empty.
func ParseCopyRange(header string, size int64) (Range, error) {
	if header == "" {
		return Range{0, size}, nil
	}
	first, last, isValid := parseBounds(header)
	if last == absent {
		last = size - 1
	}
	if !isValid || first == absent || first >= size || last >= size {
		return Range{}, fault.InvalidArgument("x-amz-copy-source-range", header, "bytes=FIRST-LAST within the source, which has "+strconv.FormatInt(size, 10)+" bytes")
	}
	return Range{first, last - first + 1}, nil
}

// FindPart returns the range of a part. ends has the offset at which each part ends.
func FindPart(ends []int64, number int32) (Range, error) {
	if int(number) > len(ends) {
		return Range{}, fault.New("InvalidPartNumber", http.StatusRequestedRangeNotSatisfiable, "The object has no part with that number.",
			"PartNumberRequested", strconv.Itoa(int(number)), "ActualPartCount", strconv.Itoa(len(ends)))
	}
	if number == 1 {
		return Range{0, ends[0]}, nil
	}
	return Range{ends[number-2], ends[number-1] - ends[number-2]}, nil
}
