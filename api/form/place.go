package form

import (
	"errors"
	"fmt"
	"net/http"
)

// The response headers that name the invalid part of a call, so that a form can mark it without reading the message.
const (
	ParameterHeader = "X-Doorward-Parameter"
	PositionHeader  = "X-Doorward-Position" // LINE:COLUMN in a document
)

// placedError is an error with one of these headers.
type placedError struct {
	error
	header, value string
}

func (e placedError) Unwrap() error { return e.error }

// InParameter marks an error, which may be nil, as that of a parameter.
func InParameter(err error, name string) error {
	if err == nil {
		return nil
	}
	return placedError{err, ParameterHeader, name}
}

// AtPosition marks an error as that of a position in a document. Lines and columns count from 1.
func AtPosition(err error, line, column int) error {
	return placedError{err, PositionHeader, fmt.Sprintf("%d:%d", line, column)}
}

// placeOf returns the headers with which err is marked, or nil.
func placeOf(err error) (headers http.Header) {
	for {
		placed, ok := errors.AsType[placedError](err)
		if !ok {
			return headers
		}
		if headers == nil {
			headers = http.Header{}
		}
		headers.Set(placed.header, placed.value)
		err = placed.error
	}
}
