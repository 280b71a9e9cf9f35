package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The README gets its driver from a proxy. This takes it from where the tests have theirs.
const addDriver = `go mod edit -require github.com/mattn/go-sqlite3@v1.14.16 \
  -replace "github.com/mattn/go-sqlite3=$GO_DRIVERS/github.com/mattn/go-sqlite3"
`

func TestArchiveRunsTheReadmesExampleOutsideTheCheckout(t *testing.T) {
	folder := folderWithExample(t)
	run := func(command *exec.Cmd) string {
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, output)
		}
		return string(output)
	}
	run(exec.Command("../check.sh", "package", folder))
	programs := t.TempDir()
	if program := os.Getenv("CHARTER_PROGRAM"); program != "" {
		must(t, os.Symlink(program, filepath.Join(programs, "charter")))
	}

	blocks := readmeBlocks(t, "sh")
	example := exec.Command("bash", "-euc", blocks[0]+addDriver+blocks[1]+"go vet ./...; gofmt -d *.go permissions")
	example.Dir = folder
	example.Env = append(os.Environ(), "GOWORK=off", "PATH="+programs+":"+os.Getenv("PATH"))
	output := run(example)
	if !strings.Contains(output, "--- PASS: TestBobReadsOnlyWhatAliceShares") || strings.Contains(output, "@@") {
		t.Errorf("the example did not run, or is not formatted: %s", output)
	}
}
