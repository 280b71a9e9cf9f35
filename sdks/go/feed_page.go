package charter

import (
	"encoding/json"
	"time"
)

// FeedRow is a user and an object. The ids are Charter's. A row about platform-wide access has no object.
type FeedRow struct {
	UserID string `json:"user_id"`
	// User is your key of the user. It is empty for a user whom you may not name.
	User     string `json:"user"`
	ObjectID string `json:"object_id"`
	Type     string `json:"type"`
	// Object is your key of the object.
	Object string `json:"object"`
	// Renamed says that only a name has changed: the row is lost and then gained again, and the access continues.
	Renamed bool `json:"renamed"`
}

// FeedCause says why access changed.
type FeedCause struct {
	// Kind is "state", "command", "time" or "outside".
	Kind    string `json:"kind"`
	Event   string `json:"event"`
	ActorID string `json:"actor_id"`
	Actor   string `json:"actor"`
	Reason  string `json:"reason"`
	// Began has the ids of the grants that began.
	Began []string `json:"began"`
	// Ended has the ids of the grants that ended.
	Ended []string `json:"ended"`
}

// FeedChange is a change of access. Apply Lost before Gained.
type FeedChange struct {
	Version uint64    `json:"version"`
	At      time.Time `json:"at"`
	Cause   FeedCause `json:"cause"`
	Lost    []FeedRow `json:"lost"`
	Gained  []FeedRow `json:"gained"`
	// Continues says that the next page may have more rows of this change.
	Continues bool `json:"continues"`
}

// FeedPage has the next changes of a [Feed].
type FeedPage struct {
	// Reset says that the present state begins here, so that you must delete all your rows first.
	Reset   bool
	Changes []FeedChange
	// Cursor is stored in one transaction with the changes.
	Cursor   string
	CaughtUp bool
	// Outage says why Charter did not answer. Such a page has no changes, and the feed tries again.
	Outage *Error
}

// read takes the body of a response, and reports whether it is a whole page.
func (p *FeedPage) read(body []byte) bool {
	var sent struct {
		Reset    *bool
		Changes  []FeedChange
		Cursor   string
		CaughtUp *bool `json:"caught_up"`
	}
	if json.Unmarshal(body, &sent) != nil || sent.Reset == nil || sent.CaughtUp == nil {
		return false
	}
	*p = FeedPage{Reset: *sent.Reset, Changes: sent.Changes, Cursor: sent.Cursor, CaughtUp: *sent.CaughtUp}
	return p.Cursor != "" && areWhole(p.Changes)
}

func (c FeedChange) isWhole() bool {
	return !c.At.IsZero() && c.Cause.Kind != "" && areWhole(c.Lost) && areWhole(c.Gained)
}

func (r FeedRow) isWhole() bool { return r.UserID != "" }
