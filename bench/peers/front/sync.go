package front

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/doorward/doorward/internal/glob"
)

// Files creates a directory with count files of 1 KiB, 100 per subdirectory.
func (s *Site) CreateFiles(count int) (string, error) {
	top := filepath.Join(s.dir, "files")
	for n := range count {
		folder := filepath.Join(top, fmt.Sprint(n/100))
		if err := os.MkdirAll(folder, 0o700); err != nil {
			return "", err
		}
		if err := os.WriteFile(filepath.Join(folder, fmt.Sprint(n)), s.content[:1<<10], 0o600); err != nil {
			return "", err
		}
	}
	return top, nil
}

// Sync runs `aws s3 sync` from a directory to versitygw, with the route's name as the key prefix.
func (s *Site) Sync(ctx context.Context, way Route, folder string) error {
	cmd := exec.CommandContext(ctx, "aws", "--endpoint-url", way.url, "s3", "sync", "--only-show-errors", folder, "s3://bucket/"+way.Name)
	cmd.Env = s.Environment(way)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("aws s3 sync, %s: %w: %.500s", way.Name, err, out)
	}
	return nil
}

// Synced returns the number of [Site.Files] that have arrived through a route.
func (s *Site) CountSynced(way Route) (int, error) {
	found, err := glob.In(filepath.Join(s.dir, "data", "bucket", way.Name), "*/*")
	return len(found), err
}

// Environment returns the environment for a program that uses a route's credentials and none of the user's own settings.
func (s *Site) Environment(way Route) []string {
	return []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + s.dir, "DOORWARD_ENDPOINT=" + s.Store, "AWS_DEFAULT_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true",
		"AWS_ACCESS_KEY_ID=" + string(way.as.AccessKeyID), "AWS_SECRET_ACCESS_KEY=" + way.as.Secret,
	}
}
