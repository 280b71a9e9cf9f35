package charter

import "time"

// RequestState says what has become of an access request.
type RequestState string

// The states. A request that has lapsed can no longer be granted.
const (
	RequestPending   RequestState = "pending"
	RequestGranted   RequestState = "granted"
	RequestDeclined  RequestState = "declined"
	RequestWithdrawn RequestState = "withdrawn"
	RequestLapsed    RequestState = "lapsed"
)

// AccessRequest is a user's request for a grant on an object.
type AccessRequest struct {
	ID    string       `json:"id"`
	State RequestState `json:"state"`
	// User is the requester.
	User UserRef `json:"user"`
	// Reference is the object as the requester named it.
	Reference string `json:"reference"`
	// Object and Owner are nil if the object does not exist, or the caller may not see it.
	Object *ObjectRef `json:"object"`
	Owner  *UserRef   `json:"owner"`
	// Hidden says that the requester could not see the object. They are then told only of a yes.
	Hidden bool `json:"hidden"`
	// Role is nil for single permissions, and if the role was deleted.
	Role *NamedRef `json:"role"`
	// Permissions has those of a role only while the request is pending.
	Permissions []RequestedPermission `json:"permissions"`
	// Seconds is how long the grant is to last. With zero it has no end.
	Seconds  uint32    `json:"seconds"`
	Reason   string    `json:"reason"`
	OpenedAt time.Time `json:"opened_at"`
	// LapsesAt is when it lapses without an answer.
	LapsesAt   time.Time `json:"lapses_at"`
	LapseCause string    `json:"lapse_cause"`
	// Answer is nil until the caller may know of a yes or a no.
	Answer *RequestAnswer `json:"answer"`
	// CanAnswer says that it is pending, and that the caller could grant it.
	CanAnswer bool `json:"can_answer"`
}

// RequestAnswer is the yes or the no to an access request.
type RequestAnswer struct {
	By     UserRef   `json:"by"`
	At     time.Time `json:"at"`
	Reason string    `json:"reason"`
	// Grant is the id of the grant, after a yes.
	Grant string `json:"grant"`
	// GrantActive says that this grant still exists and has not expired.
	GrantActive bool `json:"grant_active"`
	// ExpiresAt is zero if the grant has no end, or no longer exists.
	ExpiresAt time.Time `json:"expires_at"`
}

// ObjectRef is an object.
type ObjectRef struct {
	ID         string `json:"id"`
	Type       string `json:"type"`
	ExternalID string `json:"external_id"`
	Name       string `json:"name"`
}

// RequestedPermission is a permission that a request asks for.
type RequestedPermission struct {
	Key         string `json:"key"`
	Description string `json:"description"`
}

func (r AccessRequest) isWhole() bool {
	for _, permission := range r.Permissions {
		if permission.Key == "" {
			return false
		}
	}
	hasNames := r.ID != "" && r.User.ID != "" && r.Reference != "" && r.Permissions != nil
	hasTimes := !r.OpenedAt.IsZero() && !r.LapsesAt.IsZero()
	return hasNames && hasTimes && r.State.isKnown() && r.hasWholeParts()
}

func (r AccessRequest) hasWholeParts() bool {
	return (r.Object == nil || r.Object.ID != "") &&
		(r.Owner == nil || r.Owner.ID != "") &&
		(r.Role == nil || r.Role.ID != "") &&
		(r.Answer == nil || (r.Answer.By.ID != "" && !r.Answer.At.IsZero()))
}

func (s RequestState) isKnown() bool {
	return s == RequestPending || s == RequestGranted || s == RequestDeclined || s == RequestWithdrawn || s == RequestLapsed
}
