package setup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/gateway"
)

var errMissingBuckets = errors.New("some buckets cannot be served: restore them as docs/object-backups.md describes, and run `doorward setup` without flags.\n" +
	"To accept their loss, run `doorward setup --without-objects`. Then create each bucket again, or delete its record with `doorward bucket delete`")

// surveyStorage precedes the start of the gateway, which would replace its recorded retention, and delete events.
func (r *run) surveyStorage(ctx context.Context) error {
	assigned, err := r.listRecordedBuckets(ctx)
	if err != nil {
		return fmt.Errorf("list the recorded buckets: %w", err)
	}
	input, _ := json.Marshal(assigned) // cannot fail: it has only strings
	output, err := readOutputAs(ctx, io.Discard, serviceOwner, string(input), "gateway", "survey", gatewayFile)
	if err != nil {
		return fmt.Errorf("%s: %w", gatewayFile, err)
	}
	var survey gateway.Survey
	lastLine := output[strings.LastIndex(output, "\n")+1:] // warnings can precede it
	if err := json.Unmarshal([]byte(lastLine), &survey); err != nil {
		return err
	}
	if err := r.keepRetention(survey.KeepDays); err != nil {
		return err
	}
	r.hasSurveyed = true
	r.result.MissingBuckets = survey.Missing
	r.record.NeedsSurvey = len(survey.Missing) > 0 && !r.options.WithoutObjects
	return r.saveRecord()
}

// listRecordedBuckets returns the name of each bucket's server.
func (r *run) listRecordedBuckets(ctx context.Context) (map[string]string, error) {
	store, err := r.connectAsAdministrator(ctx)
	if err != nil {
		return nil, err
	}
	buckets, err := client.List(ctx, store, v1.ListBuckets)
	assigned := map[string]string{}
	for _, b := range buckets {
		if !b.Unrecorded {
			assigned[b.Name] = b.Backend
		}
	}
	return assigned, err
}

// keepRetention raises the setting, because the copy of the settings may be older than the log.
func (r *run) keepRetention(days int) error {
	configured := r.gateway.AccessLogConfig().KeepDays
	if days == configured {
		return nil
	}
	files := tree{root: os.DirFS("/")}
	text := files.read(gatewayFile)
	if files.err != nil {
		return files.err
	}
	text, err := config.GatewayFormat.Set(text, "access_log.keep_days", strconv.Itoa(days))
	if err != nil {
		return err
	}
	r.record.Restart = append(r.record.Restart, gatewayUnit)
	if err := r.saveRecord(); err != nil {
		return err
	}
	note := fmt.Sprintf("The access log has recorded a longer retention, so access_log.keep_days in %s is now %d instead of %d.", gatewayFile, days, configured)
	fmt.Fprintln(r.Err, note) // a later step may fail
	r.result.Advice = append(r.result.Advice, note)
	return file{path: gatewayFile, content: text}.write()
}

// describeState returns the opening of the result.
func (r *Result) describeState() string {
	if len(r.MissingBuckets) == 0 {
		return "Doorward is running.\n"
	}
	text := "The services have started, but these buckets are missing:\n\n"
	for _, name := range slices.Sorted(maps.Keys(r.MissingBuckets)) {
		text += fmt.Sprintf("  %s: %s\n", name, r.MissingBuckets[name])
	}
	return text
}
