package operate

import "testing"

func TestPlural(t *testing.T) {
	t.Parallel()
	for noun, want := range map[string]string{"day": "days", "access key": "access keys", "policy": "policies", "user": "users"} {
		if got := plural(noun, 2); got != want {
			t.Errorf("plural(%q, 2) = %q, want %q", noun, got, want)
		}
		if got := plural(noun, 1); got != noun {
			t.Errorf("plural(%q, 1) = %q, want %q", noun, got, noun)
		}
	}
}
