package charter

import (
	"fmt"
	"regexp"
)

// Columns names the columns of a table, such as `docs.id` or `d."FolderId"`. A table without a parent needs only ID and
// IDType.
type Columns struct {
	ID string
	// Folder has the id of the row's folder, if rows lie only in folders.
	Folder string
	// Parents has a column for each type of parent, nearest first. A row lies in the first parent that is not NULL.
	Parents []ParentColumn
	// RootedAt is optional. It is the folder in which the rows without a parent lie, such as "docs".
	RootedAt string
	// Private is a boolean column, and a row in which it is true gets nothing from its parent. A table with a parent's
	// column needs Private, which is NoPrivateRows if the table has no private rows.
	Private string
	// IDType is the type of ID.
	IDType KeyType
	// KeyTypes has the same for the parents' columns, by the type of the parent, such as "folder".
	KeyTypes map[string]KeyType
}

// NoPrivateRows is the value of Columns.Private for a table that has no private rows.
const NoPrivateRows = "-"

// KeyType is the type of a column with keys.
type KeyType string

// Integer stands for every type of integer.
const (
	Text    KeyType = "text"
	Integer KeyType = "bigint"
	UUID    KeyType = "uuid"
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

func (c Columns) hasPrivate() bool { return c.Private != "" && c.Private != NoPrivateRows }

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
	if c.Private == "" && len(c.parents()) > 0 {
		return invalidArgument("columns", "must have the column that marks private rows in Private, or NoPrivateRows "+
			"if the table has none")
	}
	if c.hasPrivate() {
		if err := checkColumnName(c.Private); err != nil {
			return err
		}
	}
	return checkColumnName(c.ID)
}

// exceptions returns the denied keys as the id's column prints them. `007` denies the row 7, in case it was meant for
// that row.
func (c Columns) exceptions(filter *Filter) (keys []string, err error) {
	// These folders are no rows of the application's database, so no column needs to hold their keys.
	roots := setOf([]string{filter.ApplicationFolder, c.RootedAt})
	for _, key := range filter.Deny {
		if printed := c.IDType.printed(key); printed != "" {
			keys = append(keys, printed)
		} else if !roots[key] {
			const fault = "denies the row `%s`, which does not fit its column of the type %s. The list could show a " +
				"private row. Tell Charter each id as the database prints it, and delete an object that is no row of " +
				"this table, or give it another type"
			return nil, invalidArgument("filter", fmt.Sprintf(fault, key, c.IDType))
		}
	}
	return keys, nil
}

func checkColumnName(name string) error {
	if !columnPattern.MatchString(name) {
		return invalidArgument("columns", "must name columns, such as `docs.id`")
	}
	return nil
}
