// Package chartertest starts a real Charter server for a test.
package chartertest

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"charter.example/charter"
)

const (
	startTimeMax = time.Minute
	resetTimeMax = time.Minute
	stopTimeMax  = 10 * time.Second
)

// Server is a server with an integration and no other data.
type Server struct {
	URL   string `json:"url"`
	Token string `json:"token"`
	// Folder is the integration's, such as "folder:docs".
	Folder string `json:"folder"`
	// AdminToken is the session of an administrator, for what an integration may not do.
	AdminToken string `json:"admin_token"`
	// Client has the URL, the Token and the default options.
	Client *charter.Client `json:"-"`

	process *exec.Cmd
	stopped sync.Once
}

// Start runs `charter serve --dev` with a catalog file and further flags, and stops it when the test ends. The program
// is the variable CHARTER_PROGRAM, or else `charter` on the PATH.
func Start(t testing.TB, catalog string, flags ...string) *Server {
	t.Helper()
	program := os.Getenv("CHARTER_PROGRAM")
	if program == "" {
		program = "charter"
	}
	arguments := append([]string{"serve", "--dev", "--catalog=" + catalog}, flags...)
	server := &Server{process: exec.Command(program, arguments...)}
	if err := server.start(); err != nil {
		t.Fatalf("`%s serve --dev` did not start: %v", program, err)
	}
	t.Cleanup(server.Stop)
	return server
}

// Reset empties the application for the next test. Its catalog, its token and your clients keep working.
func (s *Server) Reset(t testing.TB) {
	t.Helper()
	if err := s.reset(); err != nil {
		t.Fatalf("Charter did not reset the application: %v", err)
	}
}

func (s *Server) reset() error {
	request, err := http.NewRequest(http.MethodPost, s.URL+"/dev/reset", nil)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+s.Token)
	// Unlike the default transport, this transport takes no proxy from the environment.
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: resetTimeMax}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusNoContent {
		return fmt.Errorf("%s %s", response.Status, body)
	}
	return err
}

// Stop ends the server, which deletes its data. Call it early to test an outage.
func (s *Server) Stop() {
	s.stopped.Do(func() {
		// Each of these fails only if the process has ended, or, for the signal, on Windows.
		if s.process.Process.Signal(os.Interrupt) != nil {
			s.kill()
		}
		defer time.AfterFunc(stopTimeMax, s.kill).Stop()
		_ = s.process.Wait()
	})
}

func (s *Server) kill() { _ = s.process.Process.Kill() }

func (s *Server) start() error {
	var complaints bytes.Buffer
	s.process.Stderr = &complaints
	output, err := s.process.StdoutPipe()
	if err != nil {
		return err
	}
	if err := s.process.Start(); err != nil {
		return fmt.Errorf("%w. Install it, or set CHARTER_PROGRAM", err)
	}
	defer time.AfterFunc(startTimeMax, s.kill).Stop()
	line, err := bufio.NewReader(output).ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(line, s)
	}
	if err == nil {
		s.Client, err = charter.New(s.URL, s.Token)
	}
	if err != nil {
		s.Stop()
		return fmt.Errorf("it printed no address (%w), and ended with %v: %s", err, s.process.ProcessState, &complaints)
	}
	return nil
}
