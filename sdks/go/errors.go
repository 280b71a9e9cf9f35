package charter

import (
	"errors"
	"net/http"
	"time"
)

// The kinds of an [Error]. Test for them with errors.Is.
var (
	// ErrDenied says that Require got a no, or that a guard refused a change.
	ErrDenied = errors.New("denied")
	// ErrNotFound says that a user, object, group or role does not exist, or is hidden from the caller.
	ErrNotFound = errors.New("not found")
	// ErrConflict says that the change does not fit what exists, such as a key that is taken.
	ErrConflict = errors.New("conflict")
	// ErrUnauthenticated says that the application's token is wrong or has ended.
	ErrUnauthenticated = errors.New("unauthenticated")
	// ErrInvalid says that an argument is not valid.
	ErrInvalid = errors.New("invalid")
	// ErrUnavailable says that Charter gave no answer. A change may have been made.
	ErrUnavailable = errors.New("unavailable")
)

// Error is every error that the package returns. Decide by its kind or its Code, and never by its text.
type Error struct {
	// Kind is ErrDenied, ErrNotFound, ErrConflict, ErrUnauthenticated, ErrInvalid or ErrUnavailable.
	Kind error
	// Code is stable, such as "outlives_holder".
	Code string
	// Detail says what went wrong, as text for people.
	Detail string
	// Status is the HTTP status of Charter's response, or 0 if there was none.
	Status int
	// Field is the member that the error is about, such as "changes[3].object.parent".
	Field string
	// Resource is the kind of thing that was not found, such as "user".
	Resource string
	// Missing has the permissions that are lacking.
	Missing []string
	// RetryAfter is how long Charter asks to wait, or 0.
	RetryAfter time.Duration

	cause error
}

func (e *Error) Error() string {
	if e.Detail == "" {
		return "charter: " + e.Code
	}
	return "charter: " + e.Code + ": " + e.Detail
}

// Is reports whether target is the error's kind.
func (e *Error) Is(target error) bool { return target == e.Kind }

// Unwrap returns the error of the connection or the context, if there was one.
func (e *Error) Unwrap() error { return e.cause }

func kindOfStatus(status int, code string) error {
	switch {
	// The token has not ended, but this step needs a person.
	case status == http.StatusUnauthorized && code == "insufficient_user_authentication":
		return ErrDenied
	case status == http.StatusUnauthorized:
		return ErrUnauthenticated
	case status == http.StatusForbidden:
		return ErrDenied
	case status == http.StatusNotFound:
		return ErrNotFound
	case status == http.StatusConflict || status == http.StatusPreconditionFailed:
		return ErrConflict
	case status == http.StatusRequestTimeout || status == http.StatusTooManyRequests || status >= 500:
		return ErrUnavailable
	default:
		return ErrInvalid
	}
}

func invalidArgument(field, rule string) *Error {
	return &Error{Kind: ErrInvalid, Code: "invalid_argument", Field: field, Detail: field + " " + rule}
}

func badResponse(detail string) *Error {
	return &Error{Kind: ErrUnavailable, Code: "bad_response", Detail: detail}
}

func unreachable(cause error) *Error {
	return &Error{Kind: ErrUnavailable, Code: "unreachable", Detail: cause.Error(), cause: cause}
}
