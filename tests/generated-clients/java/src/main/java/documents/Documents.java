package documents;

import java.util.List;
import java.util.Optional;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.ObjectsApi;
import org.openapitools.client.api.QuestionsApi;
import org.openapitools.client.model.ChangeItem;
import org.openapitools.client.model.ChangesRequest;
import org.openapitools.client.model.CheckRequest;
import org.openapitools.client.model.FilterRequest;
import org.openapitools.client.model.FilterResponse;
import org.openapitools.client.model.GrantCreate;
import org.openapitools.client.model.ObjectItem;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;

/** Documents in PostgreSQL. Charter knows their folders, and only those documents that are shared or private. */
@Service
class Documents {
    static final String READ = "docs.doc.read";

    /** The condition that all SDKs write for columns of text. Each parameter has one key on each line. */
    static final String IS_SELECTED = """
        ((CAST(id AS text) = ANY(string_to_array(CAST(? AS text), chr(10)))
          OR CAST(folder_id AS text) = ANY(string_to_array(CAST(? AS text), chr(10))))
        AND (CAST(id COLLATE "C" AS text) IN (SELECT unnest((SELECT string_to_array(CAST(? AS text), chr(10)))))
          OR (CASE WHEN folder_id IS NOT NULL
              THEN CAST(folder_id COLLATE "C" AS text)
                IN (SELECT unnest((SELECT string_to_array(CAST(? AS text), chr(10)))))
              ELSE 1 = 0 END
            AND CAST(id COLLATE "C" AS text)
              NOT IN (SELECT unnest((SELECT string_to_array(CAST(? AS text), chr(10))))))))
        """;

    private final JdbcClient database;
    private final ObjectsApi objects;
    private final QuestionsApi questions;

    Documents(JdbcClient database, ApiClient charter) {
        this.database = database;
        this.objects = new ObjectsApi(charter);
        this.questions = new QuestionsApi(charter);
    }

    void add(String id, String folder) {
        database.sql("INSERT INTO docs (id, folder_id) VALUES (?, ?)").params(id, folder).update();
    }

    void makePrivate(String id) throws ApiException {
        apply(new ChangeItem()._object(storedObject(id).inherits(false)));
    }

    void share(String id, String subject) throws ApiException {
        GrantCreate grant = new GrantCreate().subject(subject).scope("doc:" + id).permissions(List.of(READ));
        apply(new ChangeItem()._object(storedObject(id)), new ChangeItem().grant(grant));
    }

    boolean mayRead(String user, String id) throws ApiException {
        Optional<String> parent = parentOf(id);
        if (parent.isEmpty()) {
            return false;
        }
        CheckRequest check = new CheckRequest().user(user).permission(READ)._object("doc:" + id).parent(parent.get());
        return questions.check(check, null, null, null).getAllowed();
    }

    /** Returns the ids of the documents that the user may read, newest first. */
    List<String> readableBy(String user) throws ApiException {
        FilterRequest request = new FilterRequest().user(user).permission(READ).type("doc");
        FilterResponse filter = questions.filter(request, null, null, null);
        if (filter.getAll()) {
            return database.sql("SELECT id FROM docs ORDER BY updated DESC").query(String.class).list();
        }
        // Each document has a folder, so `top` selects none.
        String allow = String.join("\n", filter.getAllow());
        String parents = String.join("\n", filter.getParents());
        String deny = String.join("\n", filter.getDeny());
        return database.sql("SELECT id FROM docs WHERE " + IS_SELECTED + " ORDER BY updated DESC")
            .params(allow, parents, allow, parents, deny)
            .query(String.class)
            .list();
    }

    void apply(ChangeItem... items) throws ApiException {
        objects.applyChanges(new ChangesRequest().changes(List.of(items)), null, null, null, null);
    }

    private ObjectItem storedObject(String id) {
        return new ObjectItem().type("doc").externalId(id).parent(parentOf(id).orElseThrow());
    }

    private Optional<String> parentOf(String id) {
        return database.sql("SELECT 'folder:' || folder_id FROM docs WHERE id = ?")
            .param(id)
            .query(String.class)
            .optional();
    }
}
