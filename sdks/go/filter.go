package charter

import (
	"encoding/json"
	"sync"
	"time"
)

// Filter has the objects on which a user has a permission, as a condition on a row's id and folder. Ask for each page,
// and don't change it.
type Filter struct {
	// All says that every row is selected.
	All bool
	// Top says that the rows in no folder are selected, except those in Deny.
	Top bool
	// Parents has the folders whose direct children are selected, except those in Deny.
	Parents []string
	// Allow has the further rows that are selected.
	Allow []string
	// Deny has the exceptions from Parents and Top.
	Deny []string
	// Complete is false if the user may use further objects, which the application may not ask about.
	Complete bool
	// PolicyVersion is the version that all of it was evaluated at.
	PolicyVersion uint64
	// ValidUntil is the next start or end of one of the user's grants, or zero. Don't use the filter from then on.
	ValidUntil time.Time

	index                sync.Once
	parents, allow, deny map[string]bool
}

// Selects reports whether the filter selects a row, given its id and that of its folder, or "" for no folder.
// It can't know the column's type, so an exception such as `007` also hides the row `7`.
func (f *Filter) Selects(id, folder string) bool {
	f.index.Do(func() {
		f.parents = setOf(f.Parents)
		f.allow = setOf(f.Allow)
		f.deny = setOf(f.Deny)
		for _, key := range f.Deny {
			for _, form := range printedForms(key) {
				f.deny[form] = true
			}
		}
	})
	folderAllows := f.parents[folder] || (folder == "" && f.Top)
	return f.All || f.allow[id] || (folderAllows && !f.deny[id])
}

func setOf(keys []string) map[string]bool {
	set := make(map[string]bool, len(keys))
	for _, key := range keys {
		set[key] = true
	}
	return set
}

// readFilter returns nil unless the body has every member: without `deny`, a filter would select too much.
func readFilter(body []byte) *Filter {
	var answer struct {
		All, Top, Complete   *bool
		Parents, Allow, Deny []*string
		PolicyVersion        *uint64   `json:"policy_version"`
		ValidUntil           time.Time `json:"valid_until"`
	}
	err := json.Unmarshal(body, &answer)
	if err != nil || answer.All == nil || answer.Top == nil || answer.Complete == nil || answer.PolicyVersion == nil {
		return nil
	}
	filter := &Filter{
		All:           *answer.All,
		Top:           *answer.Top,
		Parents:       withoutNulls(answer.Parents),
		Allow:         withoutNulls(answer.Allow),
		Deny:          withoutNulls(answer.Deny),
		Complete:      *answer.Complete,
		PolicyVersion: *answer.PolicyVersion,
		ValidUntil:    answer.ValidUntil,
	}
	if filter.Parents == nil || filter.Allow == nil || filter.Deny == nil {
		return nil
	}
	return filter
}
