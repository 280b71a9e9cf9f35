package charter

import (
	"encoding/json"
	"sync"
	"time"
)

// Filter has the objects on which a user has a permission, as a condition on a row's id and parent. Ask for each page,
// and don't change it.
type Filter struct {
	// All says that every row is selected.
	All bool
	// Top says that the rows without a parent are selected, except those in Deny.
	Top bool
	// Parents has the folders whose direct children are selected, except those in Deny.
	Parents []string
	// Allow has the further rows that are selected.
	Allow []string
	// Deny has the exceptions from Parents, ContainerParents and Top.
	Deny []string
	// Complete is false if the user may use further objects, which the application may not ask about.
	Complete bool
	// PolicyVersion is the version that all of it was evaluated at.
	PolicyVersion uint64
	// ValidUntil is the next start or end of one of the user's grants, or zero. Don't use the filter from then on.
	ValidUntil time.Time
	// ContainerParents has the same as Parents for the other containers, by their type.
	ContainerParents map[string][]string
	// ApplicationFolder is the key of the application's own folder, which no column needs to hold.
	ApplicationFolder string

	// parentTypes is nil unless the filter is from FilterTable.
	parentTypes map[string]bool
	index       sync.Once
	parents     map[string]map[string]bool
	allow, deny map[string]bool
}

// Selects reports whether the filter selects a row, given its id and that of its folder, or "" for no folder.
// It can't know the column's type, so an exception such as `007` also hides the row `7`.
func (f *Filter) Selects(id, folder string) bool { return f.selects(id, folderType, folder) }

// SelectsIn is Selects for a row in any container, such as "project:7". Use it with a filter from FilterTable.
func (f *Filter) SelectsIn(id, parent string) (bool, error) {
	if parent == "" {
		return f.Selects(id, ""), nil
	}
	parentType, key, err := splitObject("parent", parent)
	if err := firstError(err, f.checkParentType(parentType)); err != nil {
		return false, err
	}
	return f.selects(id, parentType, key), nil
}

// checkParentType refuses a type that the filter was not requested for. The unregistered rows there would be missing.
func (f *Filter) checkParentType(name string) error {
	if f.parentTypes != nil && !f.parentTypes[name] {
		return invalidArgument("filter", "leaves out parents of the type `"+name+"`: add the type to ParentTypes")
	}
	return nil
}

func (f *Filter) parentsByType() map[string][]string {
	lists := map[string][]string{folderType: f.Parents}
	for name, keys := range f.ContainerParents {
		lists[name] = keys
	}
	return lists
}

func (f *Filter) selects(id, parentType, parent string) bool {
	f.index.Do(func() {
		f.parents = map[string]map[string]bool{}
		for name, keys := range f.parentsByType() {
			f.parents[name] = setOf(keys)
		}
		f.allow = setOf(f.Allow)
		f.deny = setOf(f.Deny)
		for _, key := range f.Deny {
			for _, form := range printedForms(key) {
				f.deny[form] = true
			}
		}
	})
	parentAllows := f.parents[parentType][parent] || (parent == "" && f.Top)
	return f.All || f.allow[id] || (parentAllows && !f.deny[id])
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
		PolicyVersion        *uint64              `json:"policy_version"`
		ValidUntil           time.Time            `json:"valid_until"`
		ContainerParents     map[string][]*string `json:"container_parents"`
		ApplicationFolder    string               `json:"application_folder"`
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

		ContainerParents:  map[string][]string{},
		ApplicationFolder: answer.ApplicationFolder,
	}
	for name, keys := range answer.ContainerParents {
		filter.ContainerParents[name] = withoutNulls(keys)
		if filter.ContainerParents[name] == nil {
			return nil
		}
	}
	if filter.Parents == nil || filter.Allow == nil || filter.Deny == nil {
		return nil
	}
	return filter
}
