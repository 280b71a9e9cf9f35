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
}

// ParentColumn is the column with the id of a row's parent of one type, such as "project" or "folder".
type ParentColumn struct {
	Type   string
	Column string
}

const namePattern = `([A-Za-z_][A-Za-z0-9_]*|"[^"\x00]+")`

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
	return checkColumnName(c.ID)
}

func checkColumnName(name string) error {
	if !columnPattern.MatchString(name) {
		return invalidArgument("columns", "must name columns, such as `docs.id`")
	}
	return nil
}
