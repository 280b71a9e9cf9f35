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

    private static final String READABLE = """
        SELECT id FROM docs WHERE ? OR id = ANY(?) OR (folder_id = ANY(?) AND id <> ALL(?)) ORDER BY updated DESC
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
        return database.sql(READABLE)
            .params(filter.getAll(), array(filter.getAllow()), array(filter.getParents()), array(filter.getDeny()))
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

    private static String[] array(List<String> keys) {
        return keys.toArray(String[]::new);
    }
}
