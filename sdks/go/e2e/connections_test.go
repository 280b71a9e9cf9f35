package e2e

import (
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"charter.example/charter"
)

// mortalListener accepts connections that stay open and silent once its generation has changed.
type mortalListener struct {
	net.Listener
	generation atomic.Int32
}

type mortalConnection struct {
	net.Conn
	isDead func() bool
}

func (l *mortalListener) Accept() (net.Conn, error) {
	connection, err := l.Listener.Accept()
	born := l.generation.Load()
	return mortalConnection{connection, func() bool { return l.generation.Load() != born }}, err
}

// Read drops what a dead connection receives, and passes every error on unchanged. After each response, the server
// interrupts its own read with a deadline. With any other error it would close the connection, which is not silent.
func (c mortalConnection) Read(bytes []byte) (int, error) {
	for {
		count, err := c.Conn.Read(bytes)
		if err != nil || !c.isDead() {
			return count, err
		}
	}
}

// Write returns late, so that the client's next request arrives before the server has interrupted its own read.
// Without the pause, that happens only on a busy machine.
func (c mortalConnection) Write(bytes []byte) (int, error) {
	count, err := c.Conn.Write(bytes)
	time.Sleep(20 * time.Millisecond)
	return count, err
}

// Go reads the trusted certificates once, so the test runs in a process of its own.
func TestRetryGetsNoneOfTheConnectionsThatDiedTogether(t *testing.T) {
	if os.Getenv("IS_CHILD") == "" {
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), "IS_CHILD=1")
		if output, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		return
	}
	const connections = 4
	server := startServer(t)
	upstream, err := url.Parse(server.URL)
	must(t, err)
	forward := httputil.NewSingleHostReverseProxy(upstream)
	forward.Transport = new(http.Transport)
	var firstRequests sync.WaitGroup
	firstRequests.Add(connections)
	var requests atomic.Int32
	proxy := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The first requests are answered together, so that the client can't use a connection twice.
		if requests.Add(1) <= connections {
			firstRequests.Done()
			firstRequests.Wait()
		}
		forward.ServeHTTP(w, r)
	}))
	listener := &mortalListener{Listener: proxy.Listener}
	proxy.Listener = listener
	proxy.EnableHTTP2 = true
	proxy.StartTLS()
	certificate := filepath.Join(t.TempDir(), "certificate.pem")
	must(t, os.WriteFile(certificate, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: proxy.Certificate().Raw}), 0o600))
	t.Setenv("SSL_CERT_FILE", certificate)
	client, err := charter.New(proxy.URL, server.Token, charter.WithTimeout(2*time.Second), charter.WithRetries(1))
	must(t, err)
	ask := func() error {
		_, err := client.Can(ctx, "alice", read, "doc:plan")
		return err
	}
	outcomes := make(chan error)
	for i := 0; i < connections; i++ {
		go func() { outcomes <- ask() }()
	}
	for i := 0; i < connections; i++ {
		must(t, <-outcomes)
	}

	listener.generation.Add(1)

	must(t, ask())
}
