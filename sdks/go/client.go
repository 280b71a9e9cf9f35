// Package charter is a client for an application that keeps its users, objects and sharing in Charter.
//
// A user is an external id, a username or an id. An object is "type:id", such as "doc:42" or "folder:acme". A subject
// is "user:…" or "group:…". An outage is an error, and never an answer.
package charter

import (
	"crypto/tls"
	"net/http"
	"time"
)

const (
	retriesMax         = 100
	idleConnectionsMax = 64
)

// Client is a client for an integration. Make one with [New], and share it: goroutines may use it at the same time.
type Client struct {
	transport    *transport
	actingFor    string
	customerType string
	// A user who can't be acted for must not leave a client that acts as the application.
	unusable error
}

// Option changes a default of [New].
type Option func(*transport)

// WithTimeout limits one attempt, including the response's body. The default is 5 seconds.
func WithTimeout(timeout time.Duration) Option { return func(t *transport) { t.timeout = timeout } }

// WithRetries sets the number of attempts after the first, from 0 to 100. The default is 3.
func WithRetries(retries int) Option { return func(t *transport) { t.retries = retries } }

// WithMaxWait sets the longest pause before an attempt. The default is 5 seconds.
func WithMaxWait(wait time.Duration) Option { return func(t *transport) { t.maxWait = wait } }

// WithAllowStale says whether to accept answers of a server that has lost its database. The default is false.
func WithAllowStale(allow bool) Option { return func(t *transport) { t.allowStale = allow } }

// WithTransport sends requests through your own transport, such as one with other certificates or with tracing.
// If it uses HTTP/2, turn its pings on: without them it keeps using a connection that has died.
func WithTransport(through http.RoundTripper) Option {
	return func(t *transport) { t.http.Transport = through }
}

// New returns a client for the server's address, without "/api/v1", and the integration's token. It sends nothing.
func New(url, token string, options ...Option) (*Client, error) {
	address, err := apiAddress(url)
	if err := firstError(err, checkHeaderValue("token", token)); err != nil {
		return nil, err
	}
	t := &transport{
		address:   address,
		authorize: func(header http.Header) { header.Set("Authorization", "Bearer "+token) },
		timeout:   5 * time.Second,
		retries:   3,
		maxWait:   5 * time.Second,
		http: http.Client{
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
	for _, option := range options {
		option(t)
	}
	switch {
	case t.timeout <= 0:
		return nil, invalidArgument("timeout", "must be more than 0")
	case t.retries < 0 || t.retries > retriesMax:
		return nil, invalidArgument("retries", "must be from 0 to 100")
	case t.maxWait < 0:
		return nil, invalidArgument("max wait", "must not be negative")
	}
	if t.http.Transport == nil {
		t.http.Transport = newConnections(t.timeout)
	}
	return &Client{transport: t, customerType: folderType}, nil
}

// newConnections returns a pool in which no attempt gets a connection that died before an earlier attempt timed out.
func newConnections(timeout time.Duration) *http.Transport {
	return &http.Transport{
		// The empty map turns HTTP/2 off. With HTTP/2 a timeout ends only its request, and keeps the dead connection.
		TLSNextProto:        map[string]func(string, *tls.Conn) http.RoundTripper{},
		MaxIdleConnsPerHost: idleConnectionsMax,
		IdleConnTimeout:     timeout,
	}
}

// ActingFor returns a client whose changes, lists and explanations are this user's, so that Charter's guards judge
// them. If the user is empty or not printable ASCII, each request of that client fails with ErrInvalid.
func (c *Client) ActingFor(user string) *Client {
	client := *c
	client.actingFor = user
	client.unusable = checkHeaderValue("user", user)
	return &client
}

// Version returns the highest policy version that the client has seen. No server answers it from an earlier one.
func (c *Client) Version() uint64 { return c.transport.version.Load() }

// Observe makes the client see all that another has seen, given that one's Version.
func (c *Client) Observe(version uint64) { c.transport.observe(version) }
