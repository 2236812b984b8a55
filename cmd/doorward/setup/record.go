package setup

import (
	"encoding/json"
	"fmt"

	"github.com/doorward/doorward/internal/textfile"
)

// record is the content of setup.json. No service reads it.
type record struct {
	Choices choices `json:"choices"`
	// Written has the values that the previous run chose, by file and setting. Any other value is an edit.
	Written map[string]map[string]string `json:"written,omitempty"`
	// Restart lists the units that may still run with their previous settings.
	Restart []string `json:"restart,omitempty"`
	// IsTrialCopied is set when the staging directories have all data of the trial.
	IsTrialCopied bool `json:"trial_copied,omitempty"`
	// GatewayTokens are the IDs of the join tokens with which the gateway of this host has joined.
	GatewayTokens []string `json:"gateway_tokens,omitempty"`
	// IsRestoring is set while the data directory may have an incomplete store.
	IsRestoring bool `json:"restoring,omitempty"`
	// NeedsSurvey is set on a restored or rebuilt host until its S3 servers have all recorded buckets, or their loss is accepted.
	NeedsSurvey bool `json:"needs_survey,omitempty"`
	// IsProvisioned is set when the store has its administrator, its access log and its nightly backups. Later runs do
	// not restore what an administrator has removed since.
	IsProvisioned bool `json:"provisioned,omitempty"`
}

// parseRecord returns the zero record for a file that does not exist.
func parseRecord(text []byte) (r record, err error) {
	if text == nil {
		return r, nil
	}
	if err := textfile.JSON(text, &r); err != nil {
		return r, fmt.Errorf("%s: %w; delete the file, and pass all flags again", recordFile, err)
	}
	return r, nil
}

func (r *record) encode() file {
	text, _ := json.MarshalIndent(r, "", "  ") // cannot fail: it has only strings and booleans
	return file{path: recordFile, content: append(text, '\n')}
}
