// Package e2e tests the SDK against a real server and real databases. The shared cases test the rest of the client.
package e2e

import (
	"context"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"testing"

	"charter.example/charter"
	"charter.example/charter/chartertest"
)

const read = "docs.doc.read"

var ctx = context.Background()

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func expect[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func readmeBlocks(t *testing.T, language string) (blocks []string) {
	readme, err := os.ReadFile("../README.md")
	must(t, err)
	for _, match := range regexp.MustCompile("(?ms)^```"+language+"\n(.*?)^```$").FindAllSubmatch(readme, -1) {
		blocks = append(blocks, string(match[1]))
	}
	return blocks
}

// folderWithExample writes each block of the README that begins with a file's name into a new folder.
func folderWithExample(t *testing.T) string {
	folder := t.TempDir()
	for _, block := range readmeBlocks(t, `\w+`) {
		if name := regexp.MustCompile(`^(?://|#) ([\w.]+)\n`).FindStringSubmatch(block); name != nil {
			must(t, os.WriteFile(filepath.Join(folder, name[1]), []byte(block), 0o600))
		}
	}
	return folder
}

// startServer starts a server with the users alice, bob and carol.
func startServer(t *testing.T) *chartertest.Server {
	server := chartertest.Start(t, filepath.Join(folderWithExample(t), "docs.yaml"))
	for _, user := range []string{"alice", "bob", "carol"} {
		apply(t, server.Client, charter.Change{User: &charter.UserItem{ExternalID: user}})
	}
	return server
}

func apply(t *testing.T, client *charter.Client, changes ...charter.Change) {
	t.Helper()
	_, err := client.Apply(ctx, changes...)
	must(t, err)
}

func object(objectType, id, folder string) charter.Change {
	return charter.Change{Object: &charter.ObjectItem{Type: objectType, ExternalID: id, Parent: "folder:" + folder}}
}

func grant(effect, user, scope string) charter.Change {
	item := charter.GrantItem{Subject: "user:" + user, Scope: scope, Effect: effect, Permissions: []string{read}}
	return charter.Change{Grant: &item}
}
