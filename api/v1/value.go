package v1

import (
	"encoding/json"
	"time"

	"github.com/doorward/doorward/iam"
)

// Tag is a key and a value on an entity or session.
type Tag struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// Nullable distinguishes an omitted field from a null field.
type Nullable[T any] struct {
	Given bool
	Value *T
}

// Set returns a field with a value, or with null if value is nil.
func Set[T any](value *T) Nullable[T] { return Nullable[T]{true, value} }

// UnmarshalJSON implements json.Unmarshaler.
func (n *Nullable[T]) UnmarshalJSON(text []byte) error {
	n.Given = true
	return json.Unmarshal(text, &n.Value)
}

// MarshalJSON implements json.Marshaler. The field needs the tag omitzero to be omitted.
func (n Nullable[T]) MarshalJSON() ([]byte, error) { return json.Marshal(n.Value) }

// Time is an instant as RFC 3339 text. The server parses it; a client sends the text that its user entered.
type Time struct {
	At   iam.Time
	text string
}

// TimeOf returns the Time for a text. An empty text means no time.
func TimeOf(text string) Time { return Time{text: text} }

// Until returns the expiration for a text. An empty text means no expiration.
func Until(text string) Nullable[Time] {
	if text == "" {
		return Set[Time](nil)
	}
	at := TimeOf(text)
	return Set(&at)
}

// MarshalJSON implements json.Marshaler.
func (t Time) MarshalJSON() ([]byte, error) { return json.Marshal(t.text) }

// UnmarshalJSON implements json.Unmarshaler.
func (t *Time) UnmarshalJSON(text []byte) error {
	var at time.Time
	if err := json.Unmarshal(text, &at); err != nil {
		return err
	}
	t.At = iam.At(at)
	return nil
}
