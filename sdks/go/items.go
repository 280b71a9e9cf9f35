package charter

import (
	"encoding/json"
	"time"
)

// Change is something that should exist or, with Remove, should not. Set exactly one of its pointers.
type Change struct {
	User   *UserItem   `json:"user,omitempty"`
	Group  *GroupItem  `json:"group,omitempty"`
	Member *MemberItem `json:"member,omitempty"`
	Object *ObjectItem `json:"object,omitempty"`
	Grant  *GrantItem  `json:"grant,omitempty"`
	Remove bool        `json:"remove,omitempty"`
	Access *AccessItem `json:"access,omitempty"`

	Ceiling *CeilingItem `json:"ceiling,omitempty"`
	Leaver  *LeaverItem  `json:"leaver,omitempty"`
	Role    *RoleItem    `json:"role,omitempty"`

	Customer *CustomerItem `json:"customer,omitempty"`
}

// UserItem is a user as they should be, known by ExternalID. An empty name stays as it is.
type UserItem struct {
	ExternalID  string `json:"external_id"`
	Username    string `json:"username,omitempty"`
	DisplayName string `json:"display_name,omitempty"`
	// Active suspends or restores the user. With nil, their status stays.
	Active *bool `json:"active,omitempty"`
	// Objects says with Remove what becomes of the objects that the user owns: "delete", or their heir as "user:bob".
	// Without it, the application keeps the objects. Objects in a customer's home stay there in any case.
	Objects string `json:"objects,omitempty"`
	// Erase says with Remove that the user is erased now, and not in 30 days.
	Erase bool `json:"erase,omitempty"`
}

// GroupItem is a group as it should be, known by Slug. An empty Name stays as it is.
type GroupItem struct {
	Slug string `json:"slug"`
	Name string `json:"name,omitempty"`
	// Members points to all members, which may be none. With nil, the members stay.
	Members *[]string `json:"members,omitempty"`
}

// MarshalJSON writes a nil slice of members as an empty list.
func (g GroupItem) MarshalJSON() ([]byte, error) {
	type withoutMethods GroupItem
	if g.Members != nil && *g.Members == nil {
		g.Members = &[]string{}
	}
	return json.Marshal(withoutMethods(g))
}

// MemberItem is a user in a group, or in a customer. It has either Group or Customer.
type MemberItem struct {
	Group string `json:"group,omitempty"`
	User  string `json:"user"`
	// Customer is the customer's home, such as "folder:acme".
	Customer string `json:"customer,omitempty"`
	// Heir gets the user's objects when the user is removed from Customer. Without an heir, the application keeps them.
	Heir string `json:"heir,omitempty"`
}

// CustomerItem is a customer as they should be, known by Type and ExternalID. With Remove it needs only those fields,
// and everything that the customer has is deleted.
type CustomerItem struct {
	// Type is a container type. The default is "folder".
	Type       string `json:"type,omitempty"`
	ExternalID string `json:"external_id"`
	// Parent is the container above the customer's home, such as "folder:docs".
	Parent string `json:"parent,omitempty"`
	Name   string `json:"name,omitempty"`
	// Administrator is an existing user, who gets Role on the home. Both count only if the customer is new.
	Administrator string `json:"administrator,omitempty"`
	Role          string `json:"role,omitempty"`
	// KeepAdministrator is described at [NewCustomer]. With nil, it is not stated.
	KeepAdministrator *bool `json:"keep_administrator,omitempty"`
}

// ObjectItem is an object as it should be, known by Type and ExternalID. An empty field stays as it is.
type ObjectItem struct {
	Type       string `json:"type"`
	ExternalID string `json:"external_id"`
	Name       string `json:"name,omitempty"`
	// Parent is a container, such as "folder:acme". A new object needs one.
	Parent   string `json:"parent,omitempty"`
	Owner    string `json:"owner,omitempty"`
	Inherits *bool  `json:"inherits,omitempty"`
	// Home makes a container a home, for good.
	Home bool `json:"home,omitempty"`
}

// GrantItem is a grant as it should be, known by all but its times. It has either Role or Permissions.
type GrantItem struct {
	Subject string `json:"subject"`
	// Scope is an object, such as "doc:42".
	Scope       string   `json:"scope"`
	Role        string   `json:"role,omitempty"`
	Permissions []string `json:"permissions,omitempty"`
	// Effect is "allow", which is the default, or "deny".
	Effect     string     `json:"effect,omitempty"`
	NotBefore  *time.Time `json:"not_before,omitempty"`
	ExpiresAt  *time.Time `json:"expires_at,omitempty"`
	Affects    string     `json:"affects,omitempty"`
	ChildTypes string     `json:"child_types,omitempty"`
}

// MarshalJSON rounds the times down to microseconds, because Charter refuses finer ones.
func (g GrantItem) MarshalJSON() ([]byte, error) {
	type withoutMethods GrantItem
	g.NotBefore = inMicroseconds(g.NotBefore)
	g.ExpiresAt = inMicroseconds(g.ExpiresAt)
	return json.Marshal(withoutMethods(g))
}

// AccessItem is the only role of a subject on an object. With Remove it needs no Role, and all their allows there end.
type AccessItem struct {
	Subject string `json:"subject"`
	// Scope is an object, such as "doc:42".
	Scope     string     `json:"scope"`
	Role      string     `json:"role,omitempty"`
	ExpiresAt *time.Time `json:"expires_at,omitempty"`
}

// MarshalJSON rounds the time down to microseconds, because Charter refuses a finer one.
func (a AccessItem) MarshalJSON() ([]byte, error) {
	type withoutMethods AccessItem
	a.ExpiresAt = inMicroseconds(a.ExpiresAt)
	return json.Marshal(withoutMethods(a))
}

func inMicroseconds(exact *time.Time) *time.Time {
	if exact == nil {
		return nil
	}
	rounded := exact.UTC().Truncate(time.Microsecond)
	return &rounded
}

// Outcome says what a change did.
type Outcome string

// The outcomes. With Repeated, an earlier attempt made the change, and its response was lost.
const (
	Created   Outcome = "created"
	Changed   Outcome = "changed"
	Removed   Outcome = "removed"
	Unchanged Outcome = "unchanged"
	Repeated  Outcome = "repeated"
)

// Result says what became of a change.
type Result struct {
	Outcome Outcome `json:"outcome"`
	// ID is Charter's id of the user, group, object or grant, if the response has it.
	ID string `json:"id"`
	// Changed has the members that differed.
	Changed []string `json:"changed"`
	// Unfinished says that a customer's member is removed, but still has shares or objects there. Send the item again
	// as the application.
	Unfinished bool `json:"unfinished"`
	// Active points to false if the item asked for an active user, and another caller's suspension or deletion of that
	// user stays. Otherwise it is nil.
	Active *bool `json:"active,omitempty"`
	// LeftBehind is what a leaver still has in the home, because the user who is acted for could not take it.
	LeftBehind *LeftBehind `json:"left_behind,omitempty"`
}

// LeftBehind counts what a user who was removed from a home still has there.
type LeftBehind struct {
	Objects       int `json:"objects"`
	Grants        int `json:"grants"`
	Groups        int `json:"groups"`
	Eligibilities int `json:"eligibilities"`
}

func (o Outcome) isKnown() bool {
	return o == Created || o == Changed || o == Removed || o == Unchanged || o == Repeated
}

// CeilingItem is a limit that no grant overrides, known by Scope and Slug. It replaces all terms of that ceiling.
type CeilingItem struct {
	Slug string `json:"slug"`
	// Scope is a container, such as "folder:acme".
	Scope string `json:"scope"`
	// Permissions are those that it caps. If it is empty, the ceiling caps all permissions.
	Permissions []string `json:"permissions,omitempty"`
	// Binds has the groups whose members it binds. If it is empty, the ceiling binds everyone.
	Binds []string `json:"binds,omitempty"`
	// Excepts has the groups whose members it does not cap.
	Excepts []string `json:"excepts,omitempty"`
}

// LeaverItem is a user who has no group, allow or object left at or below a home, such as "folder:acme".
type LeaverItem struct {
	Home string `json:"home"`
	User string `json:"user"`
	Heir string `json:"heir"`
}

// RoleItem is a role for objects as it should be, known by Slug. With Remove it needs only Slug.
type RoleItem struct {
	// Slug is "viewer", or "acme/reviewer" for a role of a customer.
	Slug string `json:"slug"`
	// Permissions points to all permissions of the role.
	Permissions *[]string `json:"permissions,omitempty"`
	// Name is the display name. An empty Name stays as it is.
	Name string `json:"name,omitempty"`
	// Revision is optional. The item changes nothing once the application has stated a higher revision.
	Revision *uint32 `json:"revision,omitempty"`
}

// MarshalJSON writes a nil slice of permissions as an empty list.
func (r RoleItem) MarshalJSON() ([]byte, error) {
	type withoutMethods RoleItem
	if r.Permissions != nil && *r.Permissions == nil {
		r.Permissions = &[]string{}
	}
	return json.Marshal(withoutMethods(r))
}
