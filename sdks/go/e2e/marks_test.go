package e2e

import (
	"context"
	"database/sql"
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"charter.example/charter"
)

// tableOfMarks has an earlier mark that stays, as another tenant's backlog does.
func tableOfMarks(t *testing.T) (*sql.DB, func(string)) {
	db, err := sql.Open("sqlite3", filepath.Join(t.TempDir(), "marks.db"))
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	execute := func(statement string) {
		if _, err := db.Exec(statement); err != nil {
			t.Error(err)
		}
	}
	execute("CREATE TABLE charter_marks (id integer PRIMARY KEY AUTOINCREMENT, changed text)")
	execute("INSERT INTO charter_marks (changed) VALUES ('team:1')")
	return db, execute
}

func TestResponseOfAnySizeLeavesOnlyWhenItsMarkIsGone(t *testing.T) {
	db, execute := tableOfMarks(t)
	marks := &charter.Marks{DB: db}
	for _, size := range []int{0, 1000, 100_000} {
		server := httptest.NewServer(marks.WaitForSync(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			execute("INSERT INTO charter_marks (changed) VALUES ('team:7')")
			time.AfterFunc(100*time.Millisecond, func() { execute("DELETE FROM charter_marks WHERE id > 1") })
			_, _ = w.Write([]byte(strings.Repeat("a", size)))
		})))
		response, err := http.Post(server.URL, "text/plain", nil)
		must(t, err)
		newest, err := marks.Newest(context.Background())
		must(t, err)
		if newest != 1 || marks.Failures() != 0 {
			t.Errorf("%d bytes left before the mark was gone", size)
		}
		must(t, response.Body.Close())
		server.Close()
	}
}

func TestFailedWaitIsCountedAndTheResponseIsSent(t *testing.T) {
	db, execute := tableOfMarks(t)
	var failure error
	marks := &charter.Marks{DB: db, Timeout: 50 * time.Millisecond}
	marks.OnFailure = func(_ *http.Request, err error) { failure = err }
	for number, mark := range []string{"!team:7", "team:7"} {
		recorder := httptest.NewRecorder()
		marks.WaitForSync(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			execute("INSERT INTO charter_marks (changed) VALUES ('" + mark + "')")
			w.WriteHeader(http.StatusCreated)
		})).ServeHTTP(recorder, httptest.NewRequest(http.MethodPost, "/", nil))
		isCounted := marks.Failures() == uint64(number+1) && errors.Is(failure, charter.ErrNotInEffect)
		if recorder.Code != http.StatusCreated || !isCounted {
			t.Errorf("%s: status %d, %d failures, %v", mark, recorder.Code, marks.Failures(), failure)
		}
	}
	marks.Timeout = 0
	must(t, marks.Wait(context.Background(), 0, "team:8"))
}
