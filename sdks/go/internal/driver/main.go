// Driver makes the calls of the shared cases. sdks/cases/README.md has the protocol.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"charter.example/charter"
)

// call has the members of all calls. Each has some of them.
type call struct {
	Call, URL, Token            string
	User, Permission, Object    string
	Type, Parent, Name, Subject string
	Role, Slug, ID, Reason      string
	Group, Start, Cursor        string
	Key, Container              string
	Customer                    *string
	Administrator, Method, Path string
	Types, Kinds                []string
	Repair, Fails               bool
	Meanwhile                   []charter.Change
	Body, Private               any
	Heir                        *string
	Revision                    *uint32
	View                        charter.RequestView
	Seconds                     *float64
	Within                      string
	Permissions                 []string
	Checks                      []charter.Check
	Changes                     []charter.Change
	Rows                        []struct{ ID, Folder, Parent string }
	File, Namespace             string
	Retries, Pages              int
	Version                     uint64

	TimeoutMs   time.Duration `json:"timeout_ms"`
	MaxWaitMs   time.Duration `json:"max_wait_ms"`
	AllowStale  bool          `json:"allow_stale"`
	ActingFor   *string       `json:"acting_for"`
	ExpiresAt   time.Time     `json:"expires_at"`
	ExternalID  string        `json:"external_id"`
	DryRun      bool          `json:"dry_run"`
	ParentTypes []string      `json:"parent_types"`

	CustomerType      *string `json:"customer_type"`
	KeepAdministrator bool    `json:"keep_administrator"`
	AllowEmpty        bool    `json:"allow_empty"`
}

type members map[string]any

var kindNames = map[error]string{
	charter.ErrDenied:          "Denied",
	charter.ErrNotFound:        "NotFound",
	charter.ErrConflict:        "Conflict",
	charter.ErrUnauthenticated: "Unauthenticated",
	charter.ErrInvalid:         "Invalid",
	charter.ErrUnavailable:     "Unavailable",
}

func main() {
	input := json.NewDecoder(os.Stdin)
	output := json.NewEncoder(os.Stdout)
	var client *charter.Client
	for {
		var c call
		err := input.Decode(&c)
		if err == io.EOF {
			return
		}
		var result any
		switch {
		case err != nil:
			log.Fatal(err)
		case c.Call == "connect":
			client, err = connect(c)
		default:
			result, err = perform(clientFor(client, c), c)
		}
		if err := output.Encode(answer(result, err)); err != nil {
			log.Fatal(err)
		}
	}
}

func connect(c call) (*charter.Client, error) {
	return charter.New(c.URL, c.Token,
		charter.WithTimeout(c.TimeoutMs*time.Millisecond),
		charter.WithRetries(c.Retries),
		charter.WithMaxWait(c.MaxWaitMs*time.Millisecond),
		charter.WithAllowStale(c.AllowStale))
}

func clientFor(client *charter.Client, c call) *charter.Client {
	if c.ActingFor != nil {
		client = client.ActingFor(*c.ActingFor)
	}
	if c.CustomerType != nil {
		client = client.WithCustomerType(*c.CustomerType)
	}
	return client
}

func answer(result any, err error) members {
	if err == nil {
		return members{"ok": result}
	}
	if errors.Is(err, errRead) {
		return members{"error": members{"kind": "Read", "code": "failed"}}
	}
	var refusal *charter.Error
	if !errors.As(err, &refusal) {
		log.Fatal(err)
	}
	return members{"error": members{
		"kind":        kindNames[refusal.Kind],
		"code":        refusal.Code,
		"text":        refusal.Error(),
		"status":      refusal.Status,
		"field":       refusal.Field,
		"resource":    refusal.Resource,
		"missing":     refusal.Missing,
		"retry_after": refusal.RetryAfter.Seconds(),
	}}
}

func perform(client *charter.Client, c call) (any, error) {
	ctx := context.Background()
	access := charter.Access{Role: c.Role, Permissions: c.Permissions, ExpiresAt: c.ExpiresAt}
	switch c.Call {
	case "can", "require":
		return check(ctx, client, c)
	case "apply_catalog":
		return applyCatalog(ctx, client, c)
	case "catalog":
		return client.Catalog(ctx, c.Namespace)
	case "can_each":
		return client.CanEach(ctx, c.User, c.Checks)
	case "filter":
		return filter(ctx, client, c)
	case "feed":
		return follow(ctx, client, c)
	case "create":
		return nil, client.Create(ctx, c.Object, charter.NewObject{Parent: c.Parent, Name: c.Name})
	case "move":
		return nil, client.Move(ctx, c.Object, c.Parent)
	case "delete":
		return nil, client.Delete(ctx, c.Object)
	case "share":
		return nil, client.Share(ctx, c.Object, c.Subject, access)
	case "unshare":
		return nil, client.Unshare(ctx, c.Object, c.Subject, access)
	case "apply", "apply_guarded":
		return apply(ctx, client, c)
	case "set_role":
		return nil, client.SetRole(ctx, c.Object, c.Subject, access)
	case "remove_access":
		return nil, client.RemoveAccess(ctx, c.Object, c.Subject)
	case "suspend_user":
		return nil, client.SuspendUser(ctx, c.User)
	case "restore_user":
		return nil, client.RestoreUser(ctx, c.User)
	case "delete_user":
		if c.Heir != nil {
			return nil, client.DeleteUserWithHeir(ctx, c.ExternalID, *c.Heir)
		}
		return nil, client.DeleteUser(ctx, c.ExternalID)
	case "put_role":
		return nil, putRole(ctx, client, c)
	case "explain":
		return explain(ctx, client, c)
	case "effective":
		return effective(ctx, client, c)
	case "compare":
		return compare(ctx, client, c)
	case "request":
		return client.Request(ctx, c.Method, c.Path, c.Body)
	case "version":
		return client.Version(), nil
	case "observe":
		client.Observe(c.Version)
		return nil, nil
	default:
		return performOnCustomers(ctx, client, c)
	}
}

func performOnRequests(ctx context.Context, client *charter.Client, c call) (any, error) {
	switch c.Call {
	case "request_access":
		return requestAccess(ctx, client, c)
	case "access_request":
		return describeRequest(client.AccessRequest(ctx, c.ID))
	case "access_requests":
		return requestIDs(client.AccessRequests(ctx, c.View))
	case "grant_request":
		return grantRequest(ctx, client, c)
	case "decline_request":
		return describeRequest(client.DeclineRequest(ctx, c.ID, c.Reason))
	case "withdraw_request":
		return describeRequest(client.WithdrawRequest(ctx, c.ID))
	default:
		return nil, fmt.Errorf("can't make the call %q", c.Call)
	}
}

func check(ctx context.Context, client *charter.Client, c call) (any, error) {
	row := charter.StoredRow{Object: c.Object, Parent: c.Parent, Private: c.Private}
	describesRow := c.Parent != "" || c.Private != nil
	switch {
	case c.Call == "can" && !describesRow:
		return client.Can(ctx, c.User, c.Permission, c.Object)
	case c.Call == "can":
		return client.CanRow(ctx, c.User, c.Permission, row)
	case !describesRow:
		return nil, client.Require(ctx, c.User, c.Permission, c.Object)
	default:
		return nil, client.RequireRow(ctx, c.User, c.Permission, row)
	}
}

func filter(ctx context.Context, client *charter.Client, c call) (result members, err error) {
	var f *charter.Filter
	switch {
	case c.ParentTypes != nil:
		table := charter.Table{Type: c.Type, ParentTypes: c.ParentTypes, Within: c.Within}
		f, err = client.FilterTable(ctx, c.User, c.Permission, table)
	case c.Within != "":
		f, err = client.FilterWithin(ctx, c.User, c.Permission, c.Type, c.Within)
	default:
		f, err = client.Filter(ctx, c.User, c.Permission, c.Type)
	}
	if err != nil {
		return nil, err
	}
	selected := make([]bool, len(c.Rows))
	for place, row := range c.Rows {
		if row.Parent == "" {
			selected[place] = f.Selects(row.ID, row.Folder)
		} else if selected[place], err = f.SelectsIn(row.ID, row.Parent); err != nil {
			return nil, err
		}
	}
	return members{
		"all": f.All, "top": f.Top, "parents": f.Parents, "allow": f.Allow, "deny": f.Deny,
		"container_parents": f.ContainerParents, "complete": f.Complete, "selected": selected,
	}, nil
}

func applyCatalog(ctx context.Context, client *charter.Client, c call) (members, error) {
	send := client.ApplyCatalog
	if c.DryRun {
		send = client.DryRunCatalog
	}
	result, err := send(ctx, []byte(c.File))
	changes := []string{}
	for _, row := range result.Changes {
		changes = append(changes, row.Change+" "+row.Kind+" "+row.Name)
	}
	return members{"revision": result.Revision, "outdated": result.Outdated, "changes": changes}, err
}

func apply(ctx context.Context, client *charter.Client, c call) ([]charter.Outcome, error) {
	var results []charter.Result
	var err error
	switch {
	case c.Call == "apply_guarded" && c.DryRun:
		results, err = client.DryRunGuarded(ctx, c.Permission, c.Object, c.Changes...)
	case c.Call == "apply_guarded":
		results, err = client.ApplyGuarded(ctx, c.Permission, c.Object, c.Changes...)
	case c.DryRun:
		results, err = client.DryRun(ctx, c.Changes...)
	default:
		results, err = client.Apply(ctx, c.Changes...)
	}
	outcomes := []charter.Outcome{}
	for _, result := range results {
		outcomes = append(outcomes, result.Outcome)
	}
	return outcomes, err
}

func putRole(ctx context.Context, client *charter.Client, c call) error {
	switch {
	case c.Name != "":
		role := charter.RoleItem{Slug: c.Slug, Name: c.Name, Permissions: &c.Permissions, Revision: c.Revision}
		_, err := client.Apply(ctx, charter.Change{Role: &role})
		return err
	case c.Revision != nil:
		return client.PutRoleAt(ctx, *c.Revision, c.Slug, c.Permissions...)
	default:
		return client.PutRole(ctx, c.Slug, c.Permissions...)
	}
}

func explain(ctx context.Context, client *charter.Client, c call) (result members, err error) {
	var explanation charter.Explanation
	if c.Parent == "" {
		explanation, err = client.Explain(ctx, c.User, c.Permission, c.Object)
	} else {
		row := charter.StoredRow{Object: c.Object, Parent: c.Parent, Private: c.Private}
		explanation, err = client.ExplainRow(ctx, c.User, c.Permission, row)
	}
	return members{"allowed": explanation.Decision.Allowed, "reason_code": explanation.Decision.Because}, err
}

func effective(ctx context.Context, client *charter.Client, c call) (members, error) {
	found, err := client.Effective(ctx, c.User, c.Object)
	states := members{}
	for _, row := range found.Permissions {
		states[row.Permission] = row.State
	}
	return states, err
}
