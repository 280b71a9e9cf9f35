package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"charter.example/charter"
)

// unusualTable is a table that sdks/cases/columns.py prints.
type unusualTable struct {
	Name          string
	IDType        charter.KeyType `json:"id_type"`
	FolderType    charter.KeyType `json:"folder_type"`
	Works         bool
	Before, After []string
	Lists         []struct {
		Top                  bool
		Parents, Allow, Deny []string
		Selected, Others     []int
	}
}

func (s server) execute(t *testing.T, statements []string) {
	for _, statement := range statements {
		_, err := s.db.Exec(statement)
		must(t, err)
	}
}

// numbersIn returns the numbers of the selected rows. The operator is empty, or NOT.
func (s server) numbersIn(table unusualTable, filter *charter.Filter, operator string) ([]int, error) {
	columns := charter.Columns{ID: "id", IDType: table.IDType, Folder: "folder_id", Private: "is_private"}
	columns.KeyTypes = map[string]charter.KeyType{"folder": table.FolderType}
	where, err := filter.Where(s.dialect, columns)
	if s.dialect == charter.PostgreSQL {
		where, err = filter.PostgreSQL(columns, 1)
	}
	if err != nil {
		return nil, err
	}
	rows, err := s.db.Query("SELECT n FROM unusual WHERE "+operator+where.SQL+" ORDER BY n", where.Args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	numbers := []int{}
	for rows.Next() {
		var number int
		if err := rows.Scan(&number); err != nil {
			return nil, err
		}
		numbers = append(numbers, number)
	}
	return numbers, rows.Err()
}

func (s server) checkLists(t *testing.T, table unusualTable) {
	for _, list := range table.Lists {
		filter := &charter.Filter{Top: list.Top, Parents: list.Parents, Allow: list.Allow, Deny: list.Deny}
		for operator, want := range map[string][]int{"": list.Selected, "NOT ": list.Others} {
			what := fmt.Sprintf("%s on %s: %+v", table.Name, s.name, list)
			numbers, err := s.numbersIn(table, filter, operator)
			if err == nil {
				expect(t, what, numbers, want)
			} else if table.Works {
				t.Errorf("%s: %v", what, err)
			}
		}
	}
}

func TestEachListIsExactOrFailsWhateverTypesTheColumnsHave(t *testing.T) {
	printed, err := exec.Command("python3", "../../cases/columns.py").Output()
	must(t, err)
	var cases map[string]struct {
		Before []string
		Tables []unusualTable
	}
	must(t, json.Unmarshal(printed, &cases))
	for _, server := range openServers(t, "id integer") {
		onServer := cases[strings.ToLower(server.name)]
		expect(t, server.name+" has tables", len(onServer.Tables) > 0, true)
		server.execute(t, onServer.Before)
		for _, table := range onServer.Tables {
			server.execute(t, table.Before)
			server.checkLists(t, table)
			server.execute(t, table.After)
		}
	}
}
