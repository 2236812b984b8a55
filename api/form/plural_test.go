package form

import "testing"

func TestPlural(t *testing.T) {
	t.Parallel()
	for noun, want := range map[string]string{"day": "days", "access key": "access keys", "policy": "policies", "user": "users"} {
		if got := Plural(noun, 2); got != want {
			t.Errorf("Plural(%q, 2) = %q, want %q", noun, got, want)
		}
		if got := Plural(noun, 1); got != noun {
			t.Errorf("Plural(%q, 1) = %q, want %q", noun, got, noun)
		}
	}
}
