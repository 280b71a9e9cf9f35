package charter

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
)

// ErrNotInEffect means that Charter may not have the caller's commit yet. The commit itself has succeeded.
var ErrNotInEffect = errors.New("`charter application sync` has not applied the change")

const (
	lookForMarksEvery  = 10 * time.Millisecond
	defaultWaitTimeout = 5 * time.Second
	// The command puts this before a mark whose comparison has failed.
	failedMark = "!"
	// net/http sends nothing of a response of this size until the handler has returned.
	heldBytesMax = 1024
)

// Marks waits until `charter application sync` has put the application's own commits into effect on every server.
type Marks struct {
	// DB is the application's primary database.
	DB *sql.DB
	// Table is the table of marks. The default is charter_marks.
	Table string
	// Timeout is the longest wait. The default is five seconds.
	Timeout time.Duration
	// OnFailure is told why a wait of the middleware has failed. The default is the standard logger.
	OnFailure func(*http.Request, error)
	failures  atomic.Uint64
}

// Newest returns the id of the newest mark. Call it before the transaction, and give the result to Wait.
func (m *Marks) Newest(ctx context.Context) (int64, error) {
	var id int64
	err := m.DB.QueryRowContext(ctx, "SELECT COALESCE(MAX(id), 0) FROM "+m.table()).Scan(&id)
	return id, err
}

// Wait returns when the marks after since are in effect. Call it after the commit. Other transactions may have left
// marks in the same moment. With only, such as "team:7", the marks of other users and containers don't count.
func (m *Marks) Wait(ctx context.Context, since int64, only ...string) error {
	timeout := m.Timeout
	if timeout == 0 {
		timeout = defaultWaitTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	newest, err := m.Newest(ctx)
	statement := fmt.Sprintf("SELECT DISTINCT changed FROM %s WHERE id > %d AND id <= %d", m.table(), since, newest)
	for err == nil {
		var waiting, failed int
		waiting, failed, err = m.count(ctx, statement, only)
		switch {
		case err != nil:
		case waiting > 0:
			time.Sleep(lookForMarksEvery)
		case failed > 0:
			return fmt.Errorf("%w: its log says why", ErrNotInEffect)
		default:
			return nil
		}
	}
	return fmt.Errorf("%w: %v", ErrNotInEffect, err)
}

func (m *Marks) count(ctx context.Context, statement string, only []string) (waiting, failed int, err error) {
	rows, err := m.DB.QueryContext(ctx, statement)
	if err != nil {
		return 0, 0, err
	}
	defer rows.Close()
	for rows.Next() {
		var mark sql.NullString
		if err := rows.Scan(&mark); err != nil {
			return 0, 0, err
		}
		switch name := strings.TrimPrefix(mark.String, failedMark); {
		case !isAmong(name, only):
		case name == mark.String:
			waiting++
		default:
			failed++
		}
	}
	return waiting, failed, rows.Err()
}

func isAmong(mark string, only []string) bool {
	for _, name := range only {
		if name == mark {
			return true
		}
	}
	return len(only) == 0 || mark == "" || mark == "*"
}

func (m *Marks) table() string {
	if m.Table == "" {
		return "charter_marks"
	}
	return m.Table
}

// Failures returns how many waits of the middleware have failed.
func (m *Marks) Failures() uint64 { return m.failures.Load() }

// WaitForSync is a middleware that holds the response to a request back until the request's commits are in effect. It
// leaves GET, HEAD and OPTIONS alone. If the wait fails, the response is still sent.
func (m *Marks) WaitForSync(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet || r.Method == http.MethodHead || r.Method == http.MethodOptions {
			next.ServeHTTP(w, r)
			return
		}
		since, err := m.Newest(r.Context())
		if err != nil {
			m.noteFailure(r, err)
			next.ServeHTTP(w, r)
			return
		}
		response := &heldResponse{ResponseWriter: w, wait: func() {
			if err := m.Wait(r.Context(), since); err != nil {
				m.noteFailure(r, err)
			}
		}}
		next.ServeHTTP(response, r)
		response.release()
	})
}

func (m *Marks) noteFailure(r *http.Request, err error) {
	m.failures.Add(1)
	if m.OnFailure != nil {
		m.OnFailure(r, err)
	} else {
		log.Printf("%s %q is answered although Charter may lack its changes: %v", r.Method, r.URL.Path, err)
	}
}

// heldResponse waits once, before the first byte of the response can leave.
type heldResponse struct {
	http.ResponseWriter
	wait       func()
	size       int
	isReleased bool
}

func (h *heldResponse) release() {
	if !h.isReleased {
		h.isReleased = true
		h.wait()
	}
}

func (h *heldResponse) Write(bytes []byte) (int, error) {
	if h.size += len(bytes); h.size > heldBytesMax {
		h.release()
	}
	return h.ResponseWriter.Write(bytes)
}

func (h *heldResponse) Flush() {
	h.release()
	if flusher, ok := h.ResponseWriter.(http.Flusher); ok {
		flusher.Flush()
	}
}

// Unwrap lets http.ResponseController reach the connection.
func (h *heldResponse) Unwrap() http.ResponseWriter { return h.ResponseWriter }
