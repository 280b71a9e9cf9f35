package charter

import "regexp"

// Columns names the columns of a table, such as `docs.id` or `d."FolderId"`. A table without a parent has only ID.
type Columns struct {
	ID string
	// Folder has the id of the row's folder, if rows lie only in folders.
	Folder string
	// Parents has a column for each type of parent, nearest first. A row lies in the first parent that is not NULL.
	Parents []ParentColumn
	// RootedAt is optional. It is the folder in which the rows without a parent lie, such as "docs".
	RootedAt string
	// Private is optional. It is a boolean column, and a row in which it is true gets nothing from its parent.
	Private string
	// IDType is the type of ID. MySQL needs it, and PostgreSQL needs it to use an index of integers or UUIDs.
	IDType KeyType
	// KeyTypes has the same for the parents' columns, by the type of the parent, such as "folder".
	KeyTypes map[string]KeyType
}

// KeyType is the type of a column with keys.
type KeyType string

// Integer stands for every type of integer.
const (
	Text    KeyType = "text"
	Integer KeyType = "bigint"
	UUID    KeyType = "uuid"

	// Only the database knows the type of such a column.
	unstated KeyType = ""
)

// printed returns the key as a column of this type prints it, or "" if the key is no value of the type.
func (t KeyType) printed(key string) string {
	switch t {
	case Integer:
		return printedInteger(key)
	case UUID:
		return printedUUID(key)
	default:
		return key
	}
}

// ParentColumn is the column with the id of a row's parent of one type, such as "project" or "folder".
type ParentColumn struct {
	Type   string
	Column string
}

// A name is plain, in double quotes, or in the backticks of MySQL.
const namePattern = `([A-Za-z_][A-Za-z0-9_]*|"[^"\x00]+"|\x60[^\x60\x00]+\x60)`

var columnPattern = regexp.MustCompile(`^` + namePattern + `(\.` + namePattern + `){0,2}$`)

func (c Columns) parents() []ParentColumn {
	if c.Folder != "" {
		return []ParentColumn{{Type: folderType, Column: c.Folder}}
	}
	return c.Parents
}

// check refuses columns that don't fit the filter, because the query would select the wrong rows.
func (c Columns) check(filter *Filter) error {
	if c.Folder != "" && len(c.Parents) > 0 {
		return invalidArgument("columns", "must have the folder's column in Parents, because their order counts")
	}
	types := map[string]bool{}
	if c.RootedAt != "" {
		types[folderType] = true
	}
	for _, parent := range c.parents() {
		if err := checkColumnName(parent.Column); err != nil {
			return err
		}
		types[parent.Type] = true
	}
	for name, keys := range filter.parentsByType() {
		if len(keys) > 0 && !types[name] {
			return invalidArgument("filter", "names a parent of the type `"+name+"`, and the table has no column for "+
				"that type: add the column to Parents, or give the table's ParentTypes to FilterTable")
		}
	}
	for name := range types {
		if err := filter.checkParentType(name); err != nil {
			return err
		}
	}
	if c.Private != "" {
		if err := checkColumnName(c.Private); err != nil {
			return err
		}
	}
	return checkColumnName(c.ID)
}

// firstMisfit returns a denied key that may be meant for a row, although an id column of this type can't hold it and so
// can't hide that row. That is a value with a prefix, such as `doc-7`. It is also any other key, such as `readme`,
// unless the columns have Folder: there, programs rely on such a key being left out.
func (c Columns) firstMisfit(filter *Filter, idType KeyType) (key string, isFound bool) {
	isStrict := c.Folder == ""
	prefixed := prefixedInteger
	if idType == UUID {
		prefixed = prefixedUUID
	}
	// These folders are no rows of the application's database, so no column needs to hold their keys.
	roots := setOf([]string{filter.ApplicationFolder, c.RootedAt})
	for _, key := range filter.Deny {
		if idType.printed(key) != "" || roots[key] {
			continue
		}
		if isStrict || prefixed.MatchString(key) {
			return key, true
		}
	}
	return "", false
}

func checkColumnName(name string) error {
	if !columnPattern.MatchString(name) {
		return invalidArgument("columns", "must name columns, such as `docs.id`")
	}
	return nil
}
