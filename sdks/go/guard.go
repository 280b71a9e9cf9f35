package charter

import (
	"database/sql"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"strconv"
	"time"
)

// Guard guards the routes of net/http.
type Guard struct {
	Client *Client
	// User returns the user who is signed in, or "".
	User func(*http.Request) string
	// OnFailure is told why a request got 500 or 503. The default is the standard logger.
	OnFailure func(*http.Request, error)
}

// Require returns a middleware that passes a request only if its user has the permission on the object. It responds
// with 401 without a user, 400 without an id, 403 to a no, 503 in an outage, and 500 to any other error.
func (g Guard) Require(permission string, object func(*http.Request) string) func(http.Handler) http.Handler {
	return g.RequireRow(permission, func(r *http.Request) (*StoredRow, error) {
		return &StoredRow{Object: object(r)}, nil
	})
}

// RowLoader reads the row of a request from your database. Without such a row it returns nil, or sql.ErrNoRows.
type RowLoader func(*http.Request) (*StoredRow, error)

// RequireRow is Require for a row that Charter need not know. A missing row gets the same response as a no.
func (g Guard) RequireRow(permission string, load RowLoader) func(http.Handler) http.Handler {
	return func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			user := g.User(r)
			if user == "" {
				respond(w, http.StatusUnauthorized, refusalBody{Code: "unauthenticated"})
				return
			}
			allowed, err := g.isAllowed(r, user, permission, load)
			var refusal *Error
			switch {
			case allowed:
				next.ServeHTTP(w, r)
			case err == nil || (errors.As(err, &refusal) && refusal.Kind == ErrNotFound && refusal.Resource == "user"):
				g.Refuse(w, r, denied(permission))
			// A row without Private is a fault of the program, and not of the request.
			case errors.As(err, &refusal) && refusal.Code == "invalid_argument" && refusal.Field != "private":
				g.Refuse(w, r, err)
			default:
				g.fail(w, r, err)
			}
		})
	}
}

func (g Guard) isAllowed(r *http.Request, user, permission string, load RowLoader) (bool, error) {
	row, err := load(r)
	if errors.Is(err, sql.ErrNoRows) {
		return false, nil
	}
	if err != nil || row == nil {
		return false, err
	}
	return g.Client.CanRow(r.Context(), user, permission, *row)
}

// Refuse responds to an error in a handler: with 403, 404, 409 or 400 to what Charter refused, with 503 in an outage,
// and with 500 to anything else. Of the error, the body has only the code and the missing permissions.
func (g Guard) Refuse(w http.ResponseWriter, r *http.Request, err error) {
	var refusal *Error
	if errors.As(err, &refusal) {
		if status, ok := statusOfRefusal[refusal.Kind]; ok {
			respond(w, status, refusalBody{Code: refusal.Code, Missing: refusal.Missing})
			return
		}
	}
	g.fail(w, r, err)
}

var statusOfRefusal = map[error]int{
	ErrDenied:   http.StatusForbidden,
	ErrNotFound: http.StatusNotFound,
	ErrConflict: http.StatusConflict,
	ErrInvalid:  http.StatusBadRequest,
}

type refusalBody struct {
	Code    string   `json:"code"`
	Missing []string `json:"missing,omitempty"`
}

func (g Guard) fail(w http.ResponseWriter, r *http.Request, err error) {
	if g.OnFailure != nil {
		g.OnFailure(r, err)
	} else {
		log.Printf("%s %q: %v", r.Method, r.URL.Path, err)
	}
	var outage *Error
	if !errors.As(err, &outage) || outage.Kind != ErrUnavailable {
		respond(w, http.StatusInternalServerError, refusalBody{Code: "internal"})
		return
	}
	if outage.RetryAfter > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(outage.RetryAfter/time.Second)))
	}
	respond(w, http.StatusServiceUnavailable, refusalBody{Code: "unavailable"})
}

func respond(w http.ResponseWriter, status int, body refusalBody) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	// This fails only if the caller has gone, and then there is no one to tell.
	_ = json.NewEncoder(w).Encode(body)
}
