package charter

import (
	"encoding/json"
	"fmt"
	"regexp"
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
func (f *Filter) Selects(id, folder string) bool {
	f.index.Do(func() {
		f.parents = setOf(f.Parents)
		f.allow = setOf(f.Allow)
		f.deny = setOf(f.Deny)
	})
	folderAllows := f.parents[folder] || (folder == "" && f.Top)
	return f.All || f.allow[id] || (folderAllows && !f.deny[id])
}

// Columns names the columns with an object's id and with that of its folder, such as `docs.id` or `d."FolderId"`.
type Columns struct {
	ID     string
	Folder string
}

// Condition is a filter in SQL.
type Condition struct {
	// SQL is in parentheses, so that it can be joined with AND.
	SQL string
	// Args has the values of its three parameters.
	Args []any
}

// PostgreSQL returns the filter as a condition whose parameters are numbered from firstParameter: 1 gives $1 to $3.
func (f *Filter) PostgreSQL(columns Columns, firstParameter int) (Condition, error) {
	if firstParameter < 1 {
		return Condition{}, invalidArgument("firstParameter", "must be at least 1")
	}
	return f.condition(columns, func(column string, place int) string {
		list := fmt.Sprintf("jsonb_array_elements_text(CAST(CAST($%d AS text) AS jsonb))", firstParameter+place)
		return fmt.Sprintf(`CAST(%s AS text) COLLATE "C" IN (SELECT %s)`, column, list)
	})
}

// SQLite returns the filter as a condition whose parameters are question marks.
func (f *Filter) SQLite(columns Columns) (Condition, error) {
	return f.condition(columns, func(column string, _ int) string {
		return fmt.Sprintf("CAST(%s AS text) COLLATE BINARY IN (SELECT value FROM json_each(?))", column)
	})
}

const namePattern = `([A-Za-z_][A-Za-z0-9_]*|"[^"\x00]+")`

var columnPattern = regexp.MustCompile(`^` + namePattern + `(\.` + namePattern + `){0,2}$`)

// Columns are compared as text and byte by byte, as Charter compares keys. So a column may have any type or collation,
// and a key that doesn't fit its type is no error. A list is one parameter of JSON, however long it is.
func (f *Filter) condition(columns Columns, among func(column string, place int) string) (Condition, error) {
	if f == nil {
		return Condition{}, invalidArgument("filter", "is nil: handle the error that came with it")
	}
	if !columnPattern.MatchString(columns.ID) || !columnPattern.MatchString(columns.Folder) {
		return Condition{}, invalidArgument("columns", "must name two columns, such as `docs.id`")
	}
	var args []any
	for _, keys := range [][]string{f.Allow, f.Parents, f.Deny} {
		list, err := json.Marshal(append([]string{}, keys...))
		if err != nil {
			return Condition{}, invalidArgument("filter", "can't be written as JSON: "+err.Error())
		}
		args = append(args, string(list))
	}
	folderAllows := fmt.Sprintf("%s OR (%s AND %s IS NULL)", among(columns.Folder, 1), truth(f.Top), columns.Folder)
	inherited := fmt.Sprintf("(%s) AND NOT (%s)", folderAllows, among(columns.ID, 2))
	text := fmt.Sprintf("(%s OR %s OR (%s))", truth(f.All), among(columns.ID, 0), inherited)
	return Condition{SQL: text, Args: args}, nil
}

func truth(value bool) string {
	if value {
		return "1 = 1"
	}
	return "1 = 0"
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
