package charter

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"unicode/utf8"
)

// CatalogResult says what a catalog file has changed, or would change.
type CatalogResult struct {
	// Revision is the revision that Charter has afterwards, or nil.
	Revision *uint32 `json:"revision"`
	// Outdated says that Charter has a later revision, so that the file changed nothing.
	Outdated bool            `json:"outdated"`
	Changes  []CatalogChange `json:"changes"`
	Warnings []string        `json:"warnings"`
}

// CatalogChange is a difference between a catalog file and what Charter had.
type CatalogChange struct {
	// Kind is "object_type", "permission", "role" or "revision".
	Kind string `json:"kind"`
	Name string `json:"name"`
	// Change is "created", "changed" or "deprecated".
	Change string `json:"change"`
	// Added and Removed are the permissions that a role gains and loses.
	Added   []string `json:"added"`
	Removed []string `json:"removed"`
}

// ApplyCatalog applies the application's types, permissions and roles, given the content of its YAML or JSON file. A
// file with an older revision changes nothing.
func (c *Client) ApplyCatalog(ctx context.Context, file []byte) (CatalogResult, error) {
	return c.applyCatalog(ctx, "catalog", file)
}

// DryRunCatalog returns what ApplyCatalog would, and changes nothing.
func (c *Client) DryRunCatalog(ctx context.Context, file []byte) (CatalogResult, error) {
	return c.applyCatalog(ctx, "catalog?dry_run=true", file)
}

// Catalog returns the application's catalog file as Charter has it.
func (c *Client) Catalog(ctx context.Context, namespace string) (file json.RawMessage, err error) {
	if err := checkPathSegment("namespace", namespace); err != nil {
		return nil, err
	}
	err = c.get(ctx, "catalog/"+url.PathEscape(namespace), func(body []byte) bool {
		var answer struct{ Namespace string }
		if json.Unmarshal(body, &answer) != nil || answer.Namespace == "" {
			return false
		}
		file = body
		return true
	})
	return file, err
}

func (c *Client) applyCatalog(ctx context.Context, path string, file []byte) (result CatalogResult, err error) {
	if !utf8.Valid(file) {
		return result, invalidArgument("file", "must be saved as UTF-8")
	}
	read := func(body []byte) bool {
		var answer CatalogResult
		if json.Unmarshal(body, &answer) != nil || answer.Changes == nil {
			return false
		}
		result = answer
		return true
	}
	err = c.change(ctx, call{method: http.MethodPost, path: path, body: members{"file": string(file)}, read: read})
	return result, err
}
