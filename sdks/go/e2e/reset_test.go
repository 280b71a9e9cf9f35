package e2e

import (
	"path/filepath"
	"testing"

	"charter.example/charter"
	"charter.example/charter/chartertest"
)

func TestAfterAResetRepeatedIDsInheritNothing(t *testing.T) {
	const chosenToken = "token-of-the-tests"
	server := chartertest.Start(t, filepath.Join(folderWithExample(t), "docs.yaml"), "--application-token="+chosenToken)
	client, err := charter.New(server.URL, chosenToken)
	must(t, err)
	user := func(id string) charter.Change { return charter.Change{User: &charter.UserItem{ExternalID: id}} }
	mayRead := func() bool {
		allowed, err := client.Can(ctx, "1", read, "doc:1")
		must(t, err)
		return allowed
	}

	for round := 0; round < 3; round++ {
		results, err := client.Apply(ctx, user("1"), user("2"), object("doc", "1", "docs"))
		must(t, err)
		for _, result := range results {
			expect(t, "the outcome", result.Outcome, charter.Created)
		}
		expect(t, "the access of a new user", mayRead(), false)
		// A user who awaits deletion must not block the same id either.
		deletion := user("2")
		deletion.Remove = true
		apply(t, client, grant("allow", "1", "doc:1"), deletion)
		expect(t, "the access after a share", mayRead(), true)

		server.Reset(t)
	}
}
