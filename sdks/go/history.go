package charter

import (
	"context"
	"encoding/json"
	"time"
)

// HistoryEntry is a change in a customer's home.
type HistoryEntry struct {
	// Offset is the entry's place in Charter's log.
	Offset uint64 `json:"offset"`
	// CommandID is the same for all entries of one change.
	CommandID  string    `json:"command_id"`
	RecordedAt time.Time `json:"recorded_at"`
	// Type says what happened, such as "grant.issued".
	Type   string `json:"type"`
	Actor  Actor  `json:"actor"`
	Reason string `json:"reason"`
	// User, Group, Role and Object are what the change is about. Each may be nil.
	User   *UserRef         `json:"user"`
	Group  *HistoryResource `json:"group"`
	Role   *HistoryResource `json:"role"`
	Object *HistoryResource `json:"object"`
	// Grant is the id of the affected grant, if there is one.
	Grant string `json:"grant"`
	// Old and New have the changed values as JSON, or are nil.
	Old json.RawMessage `json:"old"`
	New json.RawMessage `json:"new"`
}

// Actor is who made a change.
type Actor struct {
	// Kind is "user", "service", "module" or "system".
	Kind string   `json:"kind"`
	User *UserRef `json:"user"`
	// Through is the name of the integration that made the change for the user.
	Through string `json:"through"`
}

// HistoryResource is a group, role or object in the history. It may no longer exist.
type HistoryResource struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	// Reference is a slug, or "type:id" for an object. It is empty for a deleted resource.
	Reference string `json:"reference"`
}

// History returns the changes in a customer's home that the caller may see, newest first.
func (c *Client) History(ctx context.Context, customer string) *List[HistoryEntry] {
	home, err := c.home(customer)
	list := listOf[HistoryEntry](ctx, c, homePath(home)+"/history")
	list.pages.err = err
	return list
}

func (e HistoryEntry) isWhole() bool { return e.Offset != 0 && e.Type != "" }
