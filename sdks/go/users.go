package charter

import (
	"context"
	"net/http"
	"net/url"
)

// SuspendUser denies a user everything, until they are restored. They keep their objects, shares and groups.
func (c *Client) SuspendUser(ctx context.Context, user string) error {
	return c.changeStatus(ctx, user, "suspend")
}

// RestoreUser ends the suspension of a user.
func (c *Client) RestoreUser(ctx context.Context, user string) error {
	return c.changeStatus(ctx, user, "reactivate")
}

// DeleteUser erases a user for good. The application keeps the objects that they own.
func (c *Client) DeleteUser(ctx context.Context, externalID string) error {
	return c.erase(ctx, externalID, "")
}

// DeleteUserWithHeir erases a user for good, and gives the objects that they own to another user.
func (c *Client) DeleteUserWithHeir(ctx context.Context, externalID, heir string) error {
	return c.erase(ctx, externalID, "user:"+heir)
}

func (c *Client) changeStatus(ctx context.Context, user, action string) error {
	if err := checkPathSegment("user", user); err != nil {
		return err
	}
	path := "users/" + url.PathEscape(user) + "/" + action
	return c.change(ctx, call{method: http.MethodPost, path: path, read: hasID})
}

func (c *Client) erase(ctx context.Context, externalID, objects string) error {
	if err := checkNotEmpty("externalID", externalID); err != nil {
		return err
	}
	user := &UserItem{ExternalID: externalID, Objects: objects, Erase: true}
	_, err := c.Apply(ctx, Change{User: user, Remove: true})
	return err
}
