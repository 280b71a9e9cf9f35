//! Which route a request gets, and which files are refused.

use super::*;
use proptest::{prelude::*, test_runner::RngSeed};

const FILE: &str = "
routes:
  - {request: 'GET /servers/{name}/**', permission: game.server.read, object: 'server:{name}'}
  - {request: 'POST, PUT /{region}/{name}', permission: game.server.edit, object: 'server:{region}/{name}'}
  - {request: '* /admin/**', permission: game.all.edit}
  - {request: GET /me, allow: signed-in}
  - {request: '* /**', allow: anyone}
";

fn find(request: &str) -> Result<(usize, Option<String>), Refusal> {
    let (method, target) = request.split_once(' ').unwrap();
    let routes = Routes::parse(FILE).unwrap();
    let found = routes.find(method, None, target)?;
    let Access::Permission { object: Some((_, name)), .. } = found.access else {
        return Ok((found.number, None));
    };
    Ok((found.number, Some(name)))
}

#[test]
fn first_fitting_route_counts() {
    for (request, number, object) in [
        ("GET /servers/a", 1, Some("a")),
        ("HEAD /servers/a/", 1, Some("a")),
        ("GET /%73ervers/a%20b/logs/1?x=/../y", 1, Some("a b")),
        ("GET /servers/100%25", 1, Some("100%")),
        ("PUT /eu/a", 2, Some("eu/a")),
        ("DELETE /admin", 3, None),
        ("GET /admin/", 3, None),
        ("GET /me", 4, None),
        ("GET /", 5, None),
        ("GET /administrator", 5, None),
    ] {
        assert_eq!(find(request), Ok((number, object.map(str::to_owned))), "{request}");
    }
}

#[test]
fn path_that_applications_read_differently_is_refused() {
    let long = format!("/{}", "a".repeat(9_000));
    for path in [
        "//admin",
        "/x/../admin",
        "/x/%2e%2E/admin",
        "/./admin",
        "/x/..;/admin",
        "/admin;x",
        "/x%2F..%2Fadmin",
        "/x\\..\\admin",
        "/x/%252e%252e/admin",
        "/admin%00",
        "/admin#x",
        "/ADMIN",
        "/admin.",
        "/admin%20",
        "/admin./users",
        "/Admin.json",
        "/admin::$DATA",
        "/me.json",
        "/%C5%BFervers/a",
        "/%ff",
        "admin",
        "http://host/admin",
        "",
        "*",
        "/admin//",
        &long,
    ] {
        assert!(matches!(find(&format!("GET {path}")), Err(Refusal::Path(_))), "{path}");
    }
    assert_eq!(find("get /servers/a"), Err(Refusal::Method));
}

#[test]
fn suffix_passes_a_route_only_where_that_is_named_or_harmless() {
    let file = "
routes:
  - {request: GET /admin/users, permission: game.all.edit}
  - {request: GET /admin/users.css, allow: anyone}
  - {request: GET /logo, allow: anyone}
  - {request: GET /me, allow: signed-in}
  - {request: GET /admin.old/**, allow: anyone}
  - {request: '* /**', allow: signed-in}
";
    let routes = Routes::parse(file).unwrap();
    let number = |method, path| routes.find(method, None, path).map(|found| found.number);
    for (method, path, expected) in [
        ("GET", "/admin/users.css", 2),
        ("GET", "/admin.old/users", 5),
        ("GET", "/logo.png", 6),
        ("GET", "/me.json", 6),
        ("GET", "/admin/users-old", 6),
        ("POST", "/admin/users.json", 6),
    ] {
        assert_eq!(number(method, path), Ok(expected), "{method} {path}");
    }
    for path in ["/admin/users.json", "/admin/users%2Ejson", "/admin/users.css.json", "/admin.old/users.json"]
    {
        assert!(matches!(number("GET", path), Err(Refusal::Path(_))), "{path}");
    }
}

#[test]
fn separators_pass_only_in_the_rest_of_a_route_that_permits_them() {
    let file = "
routes:
  - {request: GET /api, permission: game.all.edit}
  - {request: 'GET /api/projects/{id}/secrets', permission: game.all.edit}
  - {request: GET /api/**, allow: signed-in, rest_may_have: [encoded-slash]}
  - {request: 'GET /files/{name}/**', allow: signed-in, rest_may_have: [semicolon]}
";
    let routes = Routes::parse(file).unwrap();
    let number = |path| routes.find("GET", None, path).map(|found| found.number);
    for path in ["/api/vhosts/%2F/permissions", "/api/projects/a%2fb/issues", "/api/a%2Fprojects/b/secrets"] {
        assert_eq!(number(path), Ok(3), "{path}");
    }
    assert_eq!(number("/files/a/b;c.txt"), Ok(4));
    for path in [
        "/api/%2F",
        "/api/a;b",
        "/api/a%2F..%2F..%2Fb",
        "/api/a%252Fb",
        "/api/projects/a%2Fb/secrets",
        "/api/projects/a%2FSecrets.json",
        "/api/%2Fprojects/a/secrets",
        "/files/a;b/c",
        "/files/a/..;/b",
        "/files/a/b%2Fc",
    ] {
        assert!(matches!(number(path), Err(Refusal::Path(_))), "{path}");
    }
}

/// Returns how applications may read a path: with or without parameters, decoded slashes and empty segments.
fn readings(path: &str) -> Vec<Vec<String>> {
    let before_semicolon = |text: &str| text.split(';').next().unwrap().to_owned();
    let without_parameters = |text: &str| text.split('/').map(before_semicolon).collect::<Vec<_>>().join("/");
    let mut texts = vec![path.to_owned(), without_parameters(path), before_semicolon(path)];
    for text in texts.clone() {
        let decoded = text.replace("%2F", "/");
        texts.extend([without_parameters(&decoded), decoded]);
    }
    let mut readings = Vec::new();
    for text in texts {
        let segments: Vec<String> = text.split_terminator('/').skip(1).map(str::to_owned).collect();
        readings.push(segments.iter().filter(|segment| !segment.is_empty()).cloned().collect());
        readings.push(segments);
    }
    readings
}

#[test]
fn no_reading_of_permitted_separators_passes_an_earlier_route() {
    let mut paths = vec!["/".to_owned()];
    for _ in 0..6 {
        let longer = |path: &String| ["", "a", "b", "/", "%2F", ";"].map(|piece| format!("{path}{piece}"));
        paths = paths.iter().flat_map(longer).collect();
        paths.sort_unstable();
        paths.dedup();
    }
    for guarded in ["/", "/a", "/a/**", "/a/b", "/{x}/b", "/a/{x}", "/a/{x}/b/**"] {
        let open = "{request: GET /**, allow: anyone, rest_may_have: [encoded-slash, semicolon]}";
        let file = format!("routes: [{{request: 'GET {guarded}', allow: signed-in}}, {open}]");
        let routes = Routes::parse(&file).unwrap();
        let is_open = |path: &&String| routes.find("GET", None, path).is_ok_and(|found| found.number == 2);
        assert!(paths.iter().filter(is_open).any(|path| path.contains("%2F")), "{guarded}");
        for path in paths.iter().filter(is_open) {
            let fits = |reading: &Vec<String>| routes.routes[0].path.fit(reading) != Fit::No;
            assert!(!readings(path).iter().any(fits), "{path} passes {guarded}");
        }
    }
}

#[test]
fn preflight_is_open_only_by_the_first_route_that_is_for_it() {
    let file = "
routes:
  - {request: OPTIONS /api/files, permission: game.all.edit}
  - {request: PUT /api/closed, allow: signed-in}
  - {request: OPTIONS /api/dav/**, allow: signed-in}
  - {request: PUT /api/**, allow: signed-in, preflight: true, rest_may_have: [encoded-slash, semicolon]}
";
    let routes = Routes::parse(file).unwrap();
    let is_open = |method, path| {
        routes.find_preflight(method, None, path).is_ok_and(|found| found.access == Access::Public)
    };
    assert!(is_open("PUT", "/api/a"));
    assert!(is_open("PUT", "/api/a%2Fb"));
    assert!(!is_open("DELETE", "/api/a"));
    for path in ["/api/dav.json", "/api/dav%2Fa", "/api/dav;a"] {
        assert!(!is_open("PUT", path), "{path}");
    }
    for path in ["/api/files", "/api/Files", "/api/files.json", "/api/closed", "/api/../a"] {
        assert!(!is_open("PUT", path), "{path}");
    }
}

#[test]
fn method_in_the_query_is_refused() {
    for query in ["_method=DELETE", "a=1&%5FMETHOD=PUT", "a;.method=PUT", "+_method[]=PUT", "_method%00x=PUT"]
    {
        assert_eq!(find(&format!("POST /x?{query}")), Err(Refusal::MethodInQuery), "{query}");
    }
    assert_eq!(find("POST /x?payment_method=card&q=_method&_methods=1"), Ok((5, None)));
}

#[test]
fn unusual_methods_and_texts_can_be_named() {
    let routes = "routes: [{request: 'BAN,PROPFIND /%3Aid/$metadata/users:batch', allow: anyone}]";
    let routes = Routes::parse(&format!("extra_methods: [BAN]\n{routes}")).unwrap();
    assert_eq!(routes.find("BAN", None, "/:id/$metadata/users:batch").map(|found| found.number), Ok(1));
}

#[test]
fn wrong_member_of_the_file_is_refused() {
    for (member, cause) in [
        ("applications:", "`applications` is empty"),
        ("applications: ['']", "application 1 (``): write a scheme"),
        ("applications: [app.example]", "write a scheme"),
        ("applications: ['https://app.example/shop']", "write a scheme"),
        ("applications: ['https://*.example']", "write a scheme"),
        ("applications: ['https://app.example:1@other.example']", "write a scheme"),
        (
            "applications: ['https://a.example', 'https://A.example:1']",
            "application 2 (`https://A.example:1`)",
        ),
        ("provider_audience: ''", "`provider_audience` is empty"),
        ("extra_methods: [ban]", "`ban` in `extra_methods` is not a method"),
    ] {
        let error = Routes::parse(&format!("{member}\nroutes: []")).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn application_is_apart_from_charter_and_as_secure() {
    let check = |application: &str, charter: Option<&str>| {
        let routes = Routes::parse(&format!("applications: ['{application}']\nroutes: []")).unwrap();
        routes.check_public_url(charter.map(|url| url.parse().unwrap()).as_ref())
    };
    assert_eq!(check("https://app.example/", Some("https://charter.example/tools")), Ok(()));
    assert_eq!(check("http://app.localhost:8000", Some("http://localhost:7400")), Ok(()));
    for (application, charter, cause) in [
        ("https://app.example", None, "needs `--public-url`"),
        ("https://app.example:8443", Some("https://APP.example/charter"), "Charter's own host"),
        ("http://app.example", Some("https://charter.example"), "needs `https`"),
    ] {
        let error = check(application, charter).unwrap_err();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn host_is_compared_as_gateways_do() {
    let file = "routes: [{request: '* /**', host: Admin.example, allow: signed-in}, {request: GET /, allow: anyone}]";
    let routes = Routes::parse(file).unwrap();
    let number = |method, host| routes.find(method, host, "/").map(|found| found.number);
    for host in
        ["admin.example", "ADMIN.example:443", "admin.example.", "admin.example.:80", "admin.example:"]
    {
        assert_eq!(number("GET", Some(host)), Ok(1), "{host}");
    }
    assert_eq!(number("GET", Some("www.example")), Ok(2));
    assert_eq!(number("PUT", Some("www.example")), Err(Refusal::NoRoute));
    for host in [None, Some(""), Some("www.example, admin.example"), Some("admin.example:x")] {
        assert_eq!(number("GET", host), Err(Refusal::Host), "{host:?}");
    }
}

#[test]
fn wrong_file_is_refused_with_its_cause() {
    for (routes, cause) in [
        ("{request: /a, allow: anyone}", "route 1 (`/a`): write methods and a path"),
        ("{request: get /a, allow: anyone}", "`get` is not a method"),
        (
            "{request: ANY /admin/**, allow: anyone}",
            "route 1 (`ANY /admin/**`): `ANY` is not a method of HTTP",
        ),
        ("{request: 'DELETE /users/:id', allow: anyone}", "route 1 (`DELETE /users/:id`): `:id` looks like"),
        ("{request: 'GET /<int:id>', allow: anyone}", "another router"),
        ("{request: 'GET /[id]', allow: anyone}", "another router"),
        ("{request: 'GET /users.:format', allow: anyone}", "another router"),
        ("{request: 'GET /(a|b)', allow: anyone}", "another router"),
        ("{request: GET /_charter/callback, allow: anyone}", "where browsers return"),
        ("{request: GET /a, host: , allow: anyone}", "routes[0]: `host` is empty"),
        ("{request: GET /a, host: '', allow: anyone}", "`host` is empty"),
        ("{request: GET /a, permission: a.b.c, object: null}", "`object` is empty"),
        ("{request: GET /a, permission: , allow: anyone}", "`permission` is empty"),
        ("{request: GET /a, permission: a.b.c, allow: }", "`allow` is empty"),
        ("{request: GET /a, permission: A}", "route 1 (`GET /a`): `A` is not a permission"),
        (
            "{request: GET /a, allow: anyone}, {request: PUT /**, allow: anyone}, \
             {request: 'GET,PUT /a', allow: signed-in}",
            "route 3 (`GET,PUT /a`): the routes 1, 2 take all of its requests",
        ),
        ("{request: GET a, allow: anyone}", "does not begin with `/`"),
        ("{request: GET /a/*, allow: anyone}", "`*` is not a valid segment"),
        ("{request: 'GET /{a}/{a}', allow: anyone}", "a variable twice"),
        ("{request: GET /a}", "set either"),
        ("{request: GET /a, allow: anyone, rest_may_have: [semicolon]}", "ends in `/**`"),
        ("{request: GET /**, allow: anyone, rest_may_have: [dots]}", "`encoded-slash` or `semicolon`"),
        ("{request: GET /a%2Fb/**, allow: anyone, rest_may_have: [encoded-slash]}", "only `/**`"),
        ("{request: GET /a, allow: anyone, challenge: }", "`challenge` is empty"),
        ("{request: GET /a, allow: anyone, permission: a.b.c}", "set either"),
        ("{request: GET /a, allow: all}", "expected `anyone` or `signed-in` at line 1"),
        ("{request: GET /a, permision: a.b.c}", "unknown field `permision`"),
        ("{request: GET /a, permission: a.b.c, object: 's:{x}'}", "the path has no `{x}`"),
        ("{request: GET /a, permission: a.b.c, object: s}", "is not an object"),
        ("{request: 'GET /{a}/{b}', permission: a.b.c, object: 's:{a}{b}'}", "between two variables"),
        ("{request: GET /a, host: 'a:80', allow: anyone}", "without a port"),
        (
            "{request: GET /**, allow: anyone}, {request: GET /admin, allow: signed-in}",
            "route 2 (`GET /admin`): route 1 takes all of its requests",
        ),
    ] {
        let error = Routes::parse(&format!("routes: [{routes}]")).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
    let many = format!("routes: [{}]", "{request: GET /, allow: anyone},".repeat(ROUTES_MAX + 1));
    assert!(matches!(Routes::parse(&many), Err(InvalidRoutes::TooLarge)));
}

/// How a lenient application reads a path: decoded twice, in any case, without parameters and suffixes, and with dots
/// resolved.
fn as_a_lenient_application(path: &str) -> Vec<String> {
    let decoded = |text: &str| percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned();
    let mut segments = Vec::new();
    for part in decoded(&decoded(path.split(['?', '#']).next().unwrap())).split(['/', '\\']) {
        match part.split(';').next().unwrap() {
            "" | "." => {}
            ".." => drop(segments.pop()),
            name => segments.push(name.split(['.', ' ', ':']).next().unwrap().to_lowercase()),
        }
    }
    segments
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 3_000, rng_seed: RngSeed::Fixed(7), ..ProptestConfig::default() })]

    #[test]
    fn no_spelling_of_a_protected_path_is_public(
        path in r"/(admin|ADMIN|%61dmin|%2561dmin|x|/|/|\.\.|\.|%2e|%20|:|%2f|%252f|;|\\|%5c|#|\?){0,6}"
    ) {
        if find(&format!("GET {path}")) == Ok((5, None)) {
            prop_assert!(as_a_lenient_application(&path).first().is_none_or(|first| first != "admin"));
        }
    }

    #[test]
    fn any_route_is_read_or_refused(request in r"[GET*, ]{0,5}[/a{}*%é. ]{0,9}", object in r"s?:?[a{}é]{0,6}") {
        let file = format!("routes: [{{request: '{request}', permission: a.b.c, object: '{object}'}}]");
        match Routes::parse(&file) {
            Ok(routes) => prop_assert!(routes.routes[0].hidden_by(&routes.routes).is_some()),
            Err(error) => prop_assert!(error.to_string().starts_with("route 1 "), "{}", error),
        }
    }
}
