//! Every route gets its largest request in a hostile world, from the user who owns that world and from an
//! administrator. No request may take more than its caller's allowance, or do much work on the thread that serves it.

mod exhaustion;
mod largest;
mod meter;

use crate::{
    route_fixture::{ADMIN, OWNER, RouteFixture},
    support::{Api, Call, access_table},
};
use charter_commands::{Allowance, CHEAP_QUERY_STEPS};
use charter_testkit::maze::{HttpRequest, Maze};
use meter::{Meter, Work};
use std::fmt::Write;

/// A request may be tried there before its command, and so may the command and two parts of the response.
const STEPS_ON_REQUEST_THREAD_MAX: u64 = 4 * CHEAP_QUERY_STEPS;
/// A page is tried in three lengths, and a preview has a command, a summary and a map.
const ALLOWANCES_MAX: u64 = 4;
const CALLERS: [(usize, Allowance); 2] = [(OWNER, Allowance::Ordinary), (ADMIN, Allowance::Large)];

fn call<'a>(api: &'a Api, secret: &str, request: &HttpRequest) -> Call<'a> {
    let call = api.call(request.method, &request.path).by(secret);
    if request.body.is_null() { call } else { call.json(&request.body) }
}

async fn build(api: &Api, maze: Maze) {
    for request in maze.construction() {
        call(api, &api.admin, &request).send().await.ok(200);
    }
}

/// The statuses of all requests, and the requests that took too much work.
#[derive(Default)]
struct Findings {
    statuses: String,
    too_costly: Vec<String>,
}

impl Findings {
    #[expect(clippy::print_stdout, reason = "a failure shows the work of every request")]
    fn add(&mut self, request: &str, allowance: Allowance, Work { reply, on_request_thread, in_all }: &Work) {
        let line = format!("{request}, {allowance:?}: {} {}", reply.status, reply.code());
        println!("{line}: {on_request_thread} steps on the request's thread, {in_all} in all");
        writeln!(self.statuses, "{}", line.trim_end()).unwrap();
        if *on_request_thread > STEPS_ON_REQUEST_THREAD_MAX
            || *in_all > ALLOWANCES_MAX * allowance.query_steps()
        {
            self.too_costly.push(line);
        }
    }
}

async fn send_all(meter: &Meter, maze: Maze) -> Findings {
    let mut fixture = RouteFixture::new().await;
    build(&fixture.api, maze).await;
    fixture.folder_of_servers = Some(maze.bottom());
    let mut findings = Findings::default();
    for request in [maze.costliest_queries(), maze.costliest_commands()].concat() {
        for (column, allowance) in CALLERS {
            let secret = fixture.secrets[column].as_ref().unwrap();
            let work = meter.measure(call(&fixture.api, secret, &request)).await;
            findings.add(&format!("{} {}", request.method, request.path), allowance, &work);
        }
    }
    let resources = largest::Resources::create(&fixture.api, maze).await;
    for row in access_table() {
        for (column, allowance) in CALLERS {
            let mut prepared = fixture.prepare(row, column).await;
            resources.enlarge(row, &mut prepared);
            let work = meter.measure(fixture.call(row, &prepared, column)).await;
            findings.add(&format!("{} {}", row.method, row.path), allowance, &work);
        }
    }
    findings
}

/// `BLESS=1` rewrites the committed statuses. They show whether a request gets as far as its costly part.
#[test]
#[ignore = "takes long: make test SUITE=work"]
fn every_route_stays_within_the_allowances_in_a_hostile_world() {
    let findings = Meter::run(async |meter| send_all(meter, Maze { owner: "olga", levels: 60 }).await);
    assert_eq!(findings.too_costly, [""; 0]);
    crate::openapi::assert_matches_committed("tests/routes/all_work/statuses.txt", &findings.statuses);
}

#[test]
fn each_route_has_a_recorded_case() {
    let statuses = std::fs::read_to_string("tests/routes/all_work/statuses.txt").unwrap();
    for row in access_table() {
        let is_recorded = statuses.contains(&format!("{} {},", row.method, row.path));
        assert!(is_recorded, "{row:?} needs its largest request: run `BLESS=1 make test SUITE=work`");
    }
}
