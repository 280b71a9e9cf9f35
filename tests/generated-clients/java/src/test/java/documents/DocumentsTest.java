package documents;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.File;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.model.ChangeItem;
import org.openapitools.client.model.GrantCreate;
import org.openapitools.client.model.GroupItem;
import org.openapitools.client.model.ObjectItem;
import org.openapitools.client.model.ProblemBody;
import org.openapitools.client.model.UserItem;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.transaction.annotation.Transactional;

/** Each test begins with an empty application, and its rows are rolled back. */
@SpringBootTest
@Transactional
class DocumentsTest {
    @Autowired ApiClient charter;
    @Autowired Documents documents;

    @BeforeEach
    void letTheTeamOfAliceReadItsFolder() throws Exception {
        resetCharter();
        GrantCreate grant = new GrantCreate().subject("group:team").scope("folder:team");
        documents.apply(
            user("alice"),
            user("bob"),
            folder("team"),
            folder("board"),
            new ChangeItem().group(new GroupItem().slug("team").members(List.of("alice"))),
            new ChangeItem().grant(grant.permissions(List.of(Documents.READ))));
        documents.add("plan", "team");
        documents.add("salaries", "team");
        documents.add("minutes", "board");
    }

    @Test
    void checksAndListsFollowSharesAndPrivateDocuments() throws Exception {
        assertReads("alice", List.of("salaries", "plan"));
        assertReads("bob", List.of());

        documents.makePrivate("salaries");
        documents.share("salaries", "user:bob");
        documents.share("minutes", "group:team");

        assertReads("alice", List.of("minutes", "plan"));
        assertReads("bob", List.of("salaries"));
        assertFalse(documents.mayRead("alice", "missing"));
    }

    @Test
    void renamingAGroupKeepsItsMembers() throws Exception {
        documents.apply(new ChangeItem().group(new GroupItem().slug("team").name("Team")));

        assertTrue(documents.mayRead("alice", "plan"));
    }

    @Test
    void anEmptyListRemovesAllMembers() throws Exception {
        documents.apply(new ChangeItem().group(new GroupItem().slug("team").members(List.of())));

        assertFalse(documents.mayRead("alice", "plan"));
    }

    @Test
    void aRefusalHasItsCode() throws Exception {
        ApiException refusal = assertThrows(ApiException.class, () -> documents.share("plan", "user:unknown"));

        ProblemBody problem = charter.getObjectMapper().readValue(refusal.getResponseBody(), ProblemBody.class);
        assertEquals("not_found", problem.getCode());
    }

    @Test
    void theConditionIsThatOfTheSharedCases() throws Exception {
        List<String> conditions = new ArrayList<>();
        for (JsonNode shared : charter.getObjectMapper().readTree(new File(System.getenv("CONDITIONS_FILE")))) {
            JsonNode lines = shared.at("/conditions/postgresql/sql");
            conditions.add(String.join(" ", charter.getObjectMapper().treeToValue(lines, String[].class)));
        }

        assertTrue(conditions.contains(Documents.IS_SELECTED.strip().replaceAll("\\s+", " ")));
    }

    private void assertReads(String user, List<String> ids) throws ApiException {
        assertEquals(ids, documents.readableBy(user));
        for (String id : List.of("plan", "salaries", "minutes")) {
            assertEquals(ids.contains(id), documents.mayRead(user, id), user + " reads " + id);
        }
    }

    private void resetCharter() throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(charter.getBaseUri() + "/dev/reset"));
        charter.getRequestInterceptor().accept(request.POST(HttpRequest.BodyPublishers.noBody()));
        HttpResponse<String> response =
            charter.getHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(204, response.statusCode(), response.body());
    }

    private static ChangeItem user(String name) {
        return new ChangeItem().user(new UserItem().externalId(name));
    }

    private static ChangeItem folder(String name) {
        return new ChangeItem()._object(new ObjectItem().type("folder").externalId(name).parent("folder:docs"));
    }
}
