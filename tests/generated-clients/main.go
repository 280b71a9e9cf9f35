// Uses the generated client with the server whose line of JSON is on stdin.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"os"

	"openapi"
)

const (
	folder     = "folder:minecraft"
	permission = "minecraft.server.create"
)

func must(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func main() {
	var ready struct{ URL, Token string }
	must(json.NewDecoder(os.Stdin).Decode(&ready))
	configuration := openapi.NewConfiguration()
	configuration.Servers = openapi.ServerConfigurations{{URL: ready.URL}}
	client := openapi.NewAPIClient(configuration)
	ctx := context.WithValue(context.Background(), openapi.ContextAccessToken, ready.Token)

	user := openapi.ChangeItem{}
	user.SetUser(*openapi.NewUserItem("alice"))
	changes := openapi.NewChangesRequest([]openapi.ChangeItem{user})
	_, _, err := client.ObjectsAPI.ApplyChanges(ctx).ChangesRequest(*changes).Execute()
	must(err)

	newGrant := openapi.NewGrantCreate(folder, "user:alice")
	newGrant.SetPermissions([]string{permission})
	grant, _, err := client.GrantsAPI.IssueGrant(ctx).GrantCreate(*newGrant).Execute()
	must(err)
	if grant.Effect != openapi.EffectAllow || grant.IssuedBy.Kind != "service" {
		log.Panicf("unexpected grant: %+v", grant)
	}

	check := openapi.NewCheckRequest(permission)
	check.SetUser("alice")
	check.SetObject(folder)
	decision, _, err := client.QuestionsAPI.Check(ctx).CheckRequest(*check).Execute()
	must(err)
	if !decision.Allowed {
		log.Panicf("unexpected decision: %+v", decision)
	}

	check.Permission = "minecraft.server.raed"
	_, _, err = client.QuestionsAPI.Check(ctx).CheckRequest(*check).Execute()
	var refusal *openapi.GenericOpenAPIError
	if !errors.As(err, &refusal) {
		log.Panicf("no refusal: %v", err)
	}
	problem, _ := refusal.Model().(openapi.ProblemBody)
	if problem.Code != string(openapi.ProblemCodeUnknownPermission) {
		log.Panicf("unexpected refusal: %s", refusal.Body())
	}
}
