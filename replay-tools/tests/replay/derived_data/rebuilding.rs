//! Rebuilt tables are compared with tables in use that are correct, changed or behind.

use super::{LOG, append, random};
use charter_events::{
    Actor, CommandId, CommandMeta, Event, GroupCreated, Hash, Offset, ProjectionSkipped, Timestamp, Via,
};
use charter_policy::Policy;
use charter_replay_tools::{
    ToolError,
    rebuild::{Rebuilt, TableComparison, rebuild},
};
use charter_store::{Batch, Chain, Checkpoint, GenerationRef, LogStore, MemoryStore, TableStore};
use charter_tables::{ApplyError, Changes, PROJECTIONS, Projection, RecordedEvent, Spec, Value, projection};
use charter_testkit::{history::parsed, ids, random::History};
use uuid::Uuid;

const NOW: Timestamp = Timestamp::MIN;

fn fresh() -> MemoryStore {
    MemoryStore::new(LOG)
}

/// Builds and activates the tables of a store.
async fn make_live(store: &MemoryStore, projection: &'static dyn Projection) -> Rebuilt {
    let made = rebuild(store, store, projection, NOW, |_| ()).await.unwrap();
    assert_eq!(made.compared, TableComparison::NothingRead);
    made
}

async fn target(store: &MemoryStore, projection: &'static dyn Projection) -> (GenerationRef, Checkpoint) {
    let all = store.generations().await.unwrap();
    let spec = projection.spec();
    let active = all.into_iter().find(|one| one.active && one.projection == spec.name).unwrap();
    (GenerationRef { spec, number: active.number }, active.checkpoint)
}

#[tokio::test]
async fn rebuilt_tables_equal_the_tables_in_use() {
    let store = random(11, 1_000).await;
    for projection in PROJECTIONS {
        let made = make_live(&store, *projection).await;
        let rebuilt = rebuild(&store, &fresh(), *projection, NOW, |_| ()).await.unwrap();
        assert_eq!(rebuilt.compared, TableComparison::Equal, "{}", rebuilt.projection);
        assert_eq!((rebuilt.digest, rebuilt.rows), (made.digest, made.rows));
        assert_eq!(rebuilt.up_to, store.head().await.unwrap().offset);
        assert!(rebuilt.rows > 0, "{}", rebuilt.projection);
    }
}

#[tokio::test]
async fn changed_row_is_reported() {
    let store = random(12, 500).await;
    let projection = projection("directory").unwrap();
    make_live(&store, projection).await;
    let (target, at) = target(&store, projection).await;
    let (index, table) = target.spec.table("users").unwrap();
    let rows = store.scan_rows(target, index, None, 3).await.unwrap();
    let column = table.column("status").unwrap();
    let mut changes = Changes::default();
    let mut changed = rows[0].clone();
    changed[column] = Value::text("someone else's");
    changes.put(index, table.key, changed);
    changes.delete(index, rows[1][..table.key].to_vec());
    store.change_rows(target, at, at, &changes).await.unwrap();
    let rebuilt = rebuild(&store, &fresh(), projection, NOW, |_| ()).await.unwrap();
    let TableComparison::Differs { rows, more } = rebuilt.compared else { panic!("{:?}", rebuilt.compared) };
    assert_eq!((rows.len(), more), (2, 0));
    assert_eq!((rows[0].table, rows[0].columns.as_slice()), ("users", &["status"][..]));
    assert_eq!((rows[1].in_live, rows[1].in_rebuilt), (false, true));
}

#[tokio::test]
async fn tables_that_are_behind_are_compared_at_their_version() {
    let long = History::long(13, 800);
    let short = History { steps: History::long(13, 800).steps[..400].to_vec(), ..History::long(13, 800) };
    let store = fresh();
    append(&store, &short, 0).await;
    let projection = projection("grant_sets").unwrap();
    let made = make_live(&store, projection).await;
    append(&store, &long, 400).await;
    let rebuilt = rebuild(&store, &fresh(), projection, NOW, |_| ()).await.unwrap();
    assert_eq!(rebuilt.compared, TableComparison::Equal);
    assert_eq!(rebuilt.up_to, made.up_to);
    assert!(rebuilt.up_to < store.head().await.unwrap().offset);
}

#[tokio::test]
async fn tables_of_another_history_are_rejected() {
    let store = random(14, 200).await;
    let projection = projection("directory").unwrap();
    make_live(&store, projection).await;
    let (target, at) = target(&store, projection).await;
    let other = Checkpoint { hash: Hash::new([9; 32]), ..at };
    store.change_rows(target, at, other, &Changes::default()).await.unwrap();
    let error = rebuild(&store, &fresh(), projection, NOW, |_| ()).await.unwrap_err();
    assert!(matches!(error, ToolError::OtherLog(_)), "{error}");
    let beyond = Checkpoint { offset: Offset::new(at.offset.get() + 5).unwrap(), ..at };
    store.change_rows(target, other, beyond, &Changes::default()).await.unwrap();
    let error = rebuild(&store, &fresh(), projection, NOW, |_| ()).await.unwrap_err();
    assert!(matches!(error, ToolError::OtherLog(_)), "{error}");
}

/// Appends a command with one event, and returns its offset.
async fn append_event(store: &MemoryStore, event: impl Into<Event>) -> Offset {
    let mut append = store.append().await.unwrap();
    let head = append.head();
    let command = CommandMeta {
        command_id: CommandId::new(Uuid::now_v7()),
        actor: Actor::System,
        via: Via::Api,
        request_id: None,
        reason: None,
    };
    let mut ids = Uuid::now_v7;
    let events = Chain::new(head).extend(&command, &[event.into()], head.recorded_at, &mut ids).unwrap();
    append.write(&Batch { events, ..Batch::default() }).await.unwrap();
    append.commit().await.unwrap().offset
}

/// The directory projection, except that it rejects one group.
struct RejectingProjection;

impl Projection for RejectingProjection {
    fn spec(&self) -> &'static Spec {
        projection("directory").unwrap().spec()
    }

    fn apply(
        &self,
        before: &Policy,
        recorded: RecordedEvent<'_>,
        out: &mut Changes,
    ) -> Result<(), ApplyError> {
        match recorded.event {
            Event::GroupCreated(made) if made.slug.as_str() == "poison" => {
                Err(ApplyError { why: "no such group".to_owned() })
            }
            _ => projection("directory").unwrap().apply(before, recorded, out),
        }
    }
}

/// An event that an administrator skipped is left out, although the decision comes later in the log.
#[tokio::test]
async fn skipped_events_are_left_out_of_rebuilt_tables() {
    let store = random(15, 300).await;
    let skip = |name: &str, skipped| ProjectionSkipped { projection: parsed(name), skipped };
    let rows = async |projection: &'static dyn Projection| {
        rebuild(&store, &fresh(), projection, NOW, |_| ()).await.map(|built| built.rows)
    };
    let directory = projection("directory").unwrap();
    let before = rows(directory).await.unwrap();
    let slug = parsed("poison");
    let group = GroupCreated::new(ids::group("poison"), slug, ids::shown("Poison"));
    let at = append_event(&store, group).await;
    assert_eq!(rows(directory).await.unwrap(), before + 1);
    // Decisions for other projections have no effect.
    append_event(&store, skip("grant_sets", at)).await;
    let error = rows(&RejectingProjection).await.unwrap_err();
    assert!(matches!(error, ToolError::Fold { offset, .. } if offset == at), "{error}");
    append_event(&store, skip("directory", at)).await;
    assert_eq!(rows(&RejectingProjection).await.unwrap(), before);
    assert_eq!(rows(directory).await.unwrap(), before);
}
