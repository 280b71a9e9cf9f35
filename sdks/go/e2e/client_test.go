package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"charter.example/charter"
	"charter.example/charter/chartertest"
)

func TestBadOptionsAreRefusedAndNothingPrintedHasASecret(t *testing.T) {
	const url = "http://127.0.0.1:7400"
	refused := func(_ *charter.Client, err error) {
		t.Helper()
		if !errors.Is(err, charter.ErrInvalid) || strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v", err)
		}
	}
	refused(charter.New("127.0.0.1:7400", "secret"))
	refused(charter.New("http://app:secret@127.0.0.1", "secret"))
	refused(charter.New(url, ""))
	refused(charter.New(url, "secret\n"))
	refused(charter.New(url, "secret", charter.WithTimeout(0)))
	refused(charter.New(url, "secret", charter.WithRetries(-1)))
	refused(charter.New(url, "secret", charter.WithMaxWait(-1)))

	client, err := charter.New(url, "secret")
	must(t, err)
	for _, verb := range []string{"%v", "%+v", "%#v", "%s"} {
		expect(t, verb, strings.Contains(fmt.Sprintf(verb, client), "secret"), false)
	}
}

func TestEndOfAGrantComesBackInItsFilterAndInTheListOfGrants(t *testing.T) {
	client := startServer(t).Client
	end := time.Date(2099, 1, 2, 3, 4, 5, 678_999_999, time.FixedZone("east", 3600))
	kept := end.Truncate(time.Microsecond).UTC()
	apply(t, client, object("doc", "plan", "docs"), object("doc", "notes", "docs"))
	must(t, client.Share(ctx, "doc:plan", "user:alice", charter.Access{Permissions: []string{read}, ExpiresAt: end}))
	item := grant("allow", "bob", "doc:notes")
	item.Grant.ExpiresAt = &end
	apply(t, client, item)

	for user, object := range map[string]string{"alice": "doc:plan", "bob": "doc:notes"} {
		filter, err := client.Filter(ctx, user, read, "doc")
		must(t, err)
		expect(t, "the filter's end", filter.ValidUntil, kept)
		grants := client.Grants(ctx, object)
		expect(t, "a grant", grants.Next(), true)
		expect(t, "its user", grants.Grant().Subject.User.ExternalID, user)
		expect(t, "its end", grants.Grant().ExpiresAt, kept)
		expect(t, "another grant", grants.Next(), false)
		must(t, grants.Err())
	}
}

func TestDurationsOfAnAccessRequestAreRoundedDownToSeconds(t *testing.T) {
	client := startServer(t).Client
	apply(t, client, object("doc", "plan", "docs"))
	details := charter.NewRequest{Permissions: []string{read}, Duration: time.Hour + 999*time.Millisecond}
	asked, err := client.ActingFor("alice").RequestAccess(ctx, "doc:plan", details)
	must(t, err)
	expect(t, "the seconds", asked.Seconds, 3600)

	granted, err := client.GrantRequest(ctx, asked.ID, charter.GrantTerms{Duration: time.Minute + 999*time.Millisecond})
	must(t, err)
	expect(t, "the grant's length", granted.Answer.ExpiresAt.Sub(granted.Answer.At), time.Minute)
}

func TestGoroutinesShareAClient(t *testing.T) {
	client := startServer(t).Client
	const goroutines = 16
	before := client.Version()
	outcomes := make(chan error)
	for i := 0; i < goroutines; i++ {
		go func(object string) {
			outcomes <- client.Create(ctx, object, charter.NewObject{Parent: "folder:docs"})
		}(fmt.Sprint("doc:", i))
	}
	for i := 0; i < goroutines; i++ {
		must(t, <-outcomes)
	}
	seen := client.Version()
	_, err := client.Can(ctx, "alice", read, "doc:0")
	must(t, err)
	expect(t, "each change counted", seen >= before+goroutines, true)
	expect(t, "the highest version was kept", seen, client.Version())
}

type roundTripper func(*http.Request) (*http.Response, error)

func (send roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return send(r) }

func TestContextThatEndsStopsTheRetries(t *testing.T) {
	server := startServer(t)
	server.Stop()
	ending, end := context.WithCancel(ctx)
	defer end()
	attempts := 0
	counting := roundTripper(func(r *http.Request) (*http.Response, error) {
		defer end()
		attempts++
		return new(http.Transport).RoundTrip(r)
	})
	client, err := charter.New(server.URL, server.Token, charter.WithRetries(100), charter.WithTransport(counting))
	must(t, err)
	allowed, err := client.Can(ending, "alice", read, "doc:plan")
	expect(t, "allowed", allowed, false)
	expect(t, "unavailable", errors.Is(err, charter.ErrUnavailable), true)
	expect(t, "canceled", errors.Is(err, context.Canceled), true)
	expect(t, "attempts", attempts, 1)
}

// failingTest passes on why the fixture fails a test, and leaves the real one alone.
type failingTest struct {
	testing.TB
	reason chan string
}

func (f failingTest) Fatalf(format string, arguments ...any) {
	f.reason <- fmt.Sprintf(format, arguments...)
	runtime.Goexit()
}

func TestServerThatDoesNotStartSaysWhy(t *testing.T) {
	expectReason := func(want string) {
		test := failingTest{TB: t, reason: make(chan string)}
		go func() {
			chartertest.Start(test, "absent.yaml")
			test.reason <- "it started"
		}()
		if reason := <-test.reason; !strings.Contains(reason, want) {
			t.Errorf("got %q, want %q in it", reason, want)
		}
	}
	expectReason("absent.yaml")
	t.Setenv("CHARTER_PROGRAM", "./absent")
	expectReason("set CHARTER_PROGRAM")
}
