//! An append moves the head only if it is still where the append began.

use crate::common::{Db, append, fill, scan};
use charter_events::Offset;
use charter_store::{LogStore, StoreError};
use charter_store_conformance::{EventWriter, batch_of};

/// The row's lock prevents other sessions from moving the head during an append, so a trigger moves it within the same
/// session.
fn move_the_head_with_each_insert(db: &Db, change: &str) {
    db.sql(&format!(
        "CREATE FUNCTION public.move_on() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ \
         BEGIN UPDATE log.log_head SET {change}; RETURN NULL; END $$; \
         CREATE TRIGGER moves_on AFTER INSERT ON log.events FOR EACH STATEMENT EXECUTE FUNCTION public.move_on()"
    ));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn append_with_a_concurrently_moved_head_stores_nothing() {
    for change in ["head = head + 1", "head_hash = sha256('')"] {
        let db = Db::fresh().await;
        let store = db.server().await;
        let events = fill(&*store, 3).await;
        move_the_head_with_each_insert(&db, change);

        let mut append_at_stale_head = store.append().await.unwrap();
        let batch = batch_of(EventWriter::new(append_at_stale_head.head()).command(2));
        append_at_stale_head.write(&batch).await.unwrap();
        let error = append_at_stale_head.commit().await.unwrap_err();

        assert!(matches!(error, StoreError::HeadMoved { .. }), "{change}: {error}");
        assert_eq!(store.read(Offset::ZERO, 100).await.unwrap(), events, "{change}");
        db.sql("DROP TRIGGER moves_on ON log.events");
        assert_eq!(append(&*store).await.unwrap(), 4, "{change}: nothing of the refused append is left");
        scan(&*store).await.unwrap();
        store.close().await;
    }
}
