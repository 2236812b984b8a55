package client

import (
	"context"
	"encoding/json"

	v1 "github.com/doorward/doorward/api/v1"
)

// Settings are the store's settings by name, as /v1/settings gives them.
type Settings map[string]json.RawMessage

// GetSettings returns all settings, defaults filled in.
func (c *Client) GetSettings(ctx context.Context) (Settings, error) {
	var settings Settings
	_, err := c.call(ctx, v1.GetSettings.Route, nil, &settings)
	delete(settings, "index")
	return settings, err
}

// UpdateSettings changes the settings that are named and leaves the rest.
func (c *Client) UpdateSettings(ctx context.Context, change Settings) (Meta, error) {
	return c.call(ctx, v1.UpdateSettings.Route, change, nil)
}
