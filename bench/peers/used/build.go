package used

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/cluster/usage"
	"github.com/doorward/doorward/iam"
	sidecar "github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/protocol"
)

// inParallel calls do for 0 to count-1, with enough concurrency for the store to commit in batches.
func (r *run) inParallel(count int, do func(ctx context.Context, n int) error) error {
	all, ctx := errgroup.WithContext(r.ctx)
	all.SetLimit(64)
	for n := 0; n < count && ctx.Err() == nil; n++ {
		all.Go(func() error { return do(ctx, n) })
	}
	return errors.Join(all.Wait(), r.ctx.Err())
}

// undoHint matches the command that a large import prints.
var undoHint = regexp.MustCompile(`doorward (undo .*)`)

// importIdentities measures an import and its undo, and then imports the identities again.
func (r *run) importIdentities() error {
	d, file := r.size.identities(), filepath.Join(r.dir, "identities.json")
	text, err := json.Marshal(d)
	if err == nil {
		err = os.WriteFile(file, text, 0o600)
	}
	if err != nil {
		return err
	}
	said, err := r.measureCommand(Import, "import", "doorward", file, "--yes", "--raise-limits")
	if err != nil {
		return err
	}
	hint := undoHint.FindStringSubmatch(said)
	if hint == nil {
		return fmt.Errorf("the import printed no command that undoes it: %s", said)
	}
	if _, err := r.measureCommand(Undo, append(strings.Fields(hint[1]), "--yes")...); err != nil {
		return err
	}
	return importSteps(r.ctx, r.root, d)
}

func importSteps(ctx context.Context, c *client.Client, d portable.Document) error {
	for _, step := range d.Steps(500, 150<<10) {
		if _, err := client.Change(ctx, c, v1.Import, portable.Import{Document: step, RaiseLimits: true}); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) addTenants() error {
	d := portable.Document{Format: portable.Format}
	for n := range r.size.Accounts - 1 {
		name := tenantName(n)
		made, _, err := client.Do(r.ctx, r.root, v1.CreateAccount, v1.AccountChange{Name: &name})
		if err != nil {
			return err
		}
		key := client.Credentials{AccessKeyID: string(made.Key), SecretAccessKey: made.Secret}
		r.tenants = append(r.tenants, made.ID)
		if name == smallTenant {
			r.keys[tenant] = key
		}
		d.Users = nil
		for user := range tenantUsers {
			d.Users = append(d.Users, portable.User{Name: userName(user), Inline: []portable.Inline{{Name: "own", Document: statement(allowWrite, name)}}})
		}
		_, err = client.Change(r.ctx, r.root, v1.AssignBucket, v1.Owner{Account: made.ID}, v1.BucketName.Is(name))
		if err = errors.Join(err, importSteps(r.ctx, r.root.As(key), d)); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) addBuckets() error {
	r.changes += r.size.Buckets + r.size.Buckets/4 + r.size.Buckets/10
	return r.inParallel(r.size.Buckets, func(ctx context.Context, n int) error {
		name := v1.BucketName.Is(bucketName(n))
		_, err := client.Change(ctx, r.root, v1.AssignBucket, v1.Owner{Account: iam.FirstAccount}, name)
		if document := r.size.bucketPolicy(n); err == nil && document != "" {
			_, err = r.root.PutBucketPolicy(ctx, bucketName(n), document)
		}
		if err == nil && n%10 == 0 {
			_, err = client.Change(ctx, r.root, v1.LimitBucket, portable.Limits{Storage: 1 << 40}, name)
		}
		return err
	})
}

// provisionUsers has an identity provider add a tenth as many users as there are.
func (r *run) provisionUsers() error {
	made, _, err := r.root.CreateSCIMToken(r.ctx)
	if err != nil {
		return err
	}
	r.scimToken, r.changes = made.Token, r.changes+r.size.Users/10
	return r.inParallel(r.size.Users/10, func(ctx context.Context, n int) error {
		return r.callSCIM(ctx, r.store.Nodes[0].API, http.MethodPost, "/Users", fmt.Sprintf(`{"userName":"provisioned-%d","externalId":"external-%[1]d"}`, n))
	})
}

func (r *run) callSCIM(ctx context.Context, endpoint, method, path, body string) error {
	request, err := http.NewRequestWithContext(ctx, method, endpoint+"/scim/v2"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+r.scimToken)
	response, err := r.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && (response.StatusCode >= http.StatusMultipleChoices || !bytes.Contains(text, []byte("externalId"))) {
		err = fmt.Errorf("SCIM %s %s: %s: %.300s", method, path, response.Status, text)
	}
	return err
}

// addProvider registers an identity provider, with which no user signs in. Its URL is on this host, where nodes do not connect.
func (r *run) addProvider() (err error) {
	r.provider, _, err = r.root.CreateProvider(r.ctx, "https://"+r.meter.Listener.Addr().String(), []string{"bench"}, []string{strings.Repeat("a", 40)})
	return err
}

// addRequests has some users request access and start sessions.
func (r *run) addRequests() error {
	return r.inParallel(r.size.Users/100, func(ctx context.Context, n int) error {
		user := r.root.As(client.Credentials{AccessKeyID: keyID(n), SecretAccessKey: secret})
		made, _, err := client.Do(ctx, user, v1.RequestAccess, v1.NewAccessRequest{Resource: "s3://" + sharedBucket, Access: []string{"write"}})
		if n == 0 {
			r.request = made.ID
		}
		if err == nil {
			_, _, err = user.AssumeRole(ctx, client.AssumeRole{Name: "bench"})
		}
		return err
	})
}

// fillHistory changes users until the store has had its number of changes.
func (r *run) fillHistory() error { return r.inParallel(r.size.Changes-r.changes, r.changeUser) }

// changeUser makes a change that differs for each n.
func (r *run) changeUser(ctx context.Context, n int) error {
	change := v1.UserChange{POSIX: v1.Nullable[portable.POSIX]{Given: true, Value: portable.IDs(uint32(1000+n), 1000)}}
	_, err := client.Change(ctx, r.root, v1.UpdateUser, change, v1.UserName.Is(userName(n%r.size.Users)))
	return err
}

// addUsage writes past usage and bucket sizes into the directory of the stopped node, because a node accepts only recent usage.
func (r *run) addUsage() error {
	dir, now := filepath.Join(r.store.DataDir(0), "usage"), iam.At(time.Now())
	first := now.Day() - iam.Day(r.size.UsageDays-1)
	table, err := usage.Open(dir, first.Time())
	if err != nil {
		return err
	}
	totals, err := usage.OpenTotals(table, first.Time())
	if err != nil {
		return err
	}
	for day := first; day <= now.Day(); day++ {
		at := min((day+1).Time()-1, now)
		// Today's usage is in its first hour, so that the number of rows does not depend on the time of the run.
		table.Add(r.size.usageOf(day, now.Day().Time().Hour(), r.tenants), at, iam.FirstAccount)
		if _, err := totals.Save(r.ctx, "", at, true); err != nil {
			return err
		}
	}
	sizes, err := usage.OpenBuckets(dir, now)
	if err != nil {
		return err
	}
	for n := range r.size.Buckets {
		sizes.Add([]iam.Stored{{Bucket: bucketName(n), Account: iam.FirstAccount, Bytes: uint64(n) << 26, Objects: uint64(n), At: now}}, now)
	}
	return sizes.Save(now)
}

// sendTraffic starts a sidecar and its gateway, and has the sidecar authorize a request of every user. A quarter of the requests are denied.
func (r *run) sendTraffic() error {
	socket, err := r.store.StartSidecar(r.ctx)
	if err == nil {
		err = r.startGateway(socket)
	}
	if err != nil {
		return err
	}
	c, err := sidecar.New(sidecar.Config{Socket: socket, Name: "bench"})
	if err != nil {
		return err
	}
	defer c.Close()
	return r.inParallel(r.size.Users, func(ctx context.Context, n int) error {
		method, want := http.MethodGet, protocol.Allow
		if n%4 == 3 {
			method, want = http.MethodPut, protocol.Deny
		}
		request, err := http.NewRequest(method, "https://s3.example.com/"+sharedBucket+"/file", nil) // signed, never sent
		if err == nil {
			key := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(keyID(n)), Secret: secret}
			err = sigv4.Sign(request, key, workload.Region, sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now()))
		}
		if err != nil {
			return err
		}
		q := bench.Question(request)
		answer, err := c.Check(ctx, &protocol.Check{Method: q.Method, Target: q.Target, Remote: q.Remote.String(), Headers: q.Headers})
		if err == nil && answer.Decision != want {
			err = fmt.Errorf("%s by %s: decision %v: %s", method, userName(n), answer.Decision, answer.Message)
		}
		return err
	})
}
