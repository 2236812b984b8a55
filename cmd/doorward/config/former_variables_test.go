package config

import (
	"slices"
	"testing"
)

func TestARemovedVariableNamesItsReplacement(t *testing.T) {
	got := FindMisspelt(Settings, &Server{}, []string{"DOORWARD_ROOT_KEY_FILE=a", "DOORWARD_FORMER_ROOT_KEY_FILE=b"}, nil)
	want := []Misspelt{
		{"DOORWARD_FORMER_ROOT_KEY_FILE", "DOORWARD_PREVIOUS_ENCRYPTION_KEY_FILE"},
		{"DOORWARD_ROOT_KEY_FILE", "DOORWARD_ENCRYPTION_KEY_FILE"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
