//! The functions of the world `charter:actor/actor`, as `crates/extensions/actors/wit/actor.wit` has them.
//!
//! A table keeps a parser of WIT out of the server. The tests of `charter-actors` compare it with that file, and its
//! verdicts with a node's.

use wasmparser::PrimitiveValType as Primitive;

/// A type of WIT. As for a node, its structure and the names in it count, and its own name does not.
pub(super) enum Type {
    Primitive(Primitive),
    List(&'static Self),
    Option(&'static Self),
    Tuple(&'static [Self]),
    /// Every error of the world is a string.
    Result(Option<&'static Self>),
    Record(&'static [(&'static str, Self)]),
    Variant(&'static [(&'static str, Option<Self>)]),
}

pub(super) struct Function {
    pub(super) name: &'static str,
    pub(super) parameters: &'static [Type],
    pub(super) result: Option<Type>,
}

pub(super) struct Interface {
    pub(super) name: &'static str,
    pub(super) functions: &'static [Function],
}

pub(super) const PACKAGE: &str = "charter:actor/";
/// A node links any version that differs only in its last number.
pub(super) const VERSION_START: &str = "0.1.";

pub(super) const STRING: Type = Type::Primitive(Primitive::String);
const U16: Type = Type::Primitive(Primitive::U16);
const U32: Type = Type::Primitive(Primitive::U32);
const U64: Type = Type::Primitive(Primitive::U64);
const BYTES: Type = Type::List(&Type::Primitive(Primitive::U8));
const DONE: Type = Type::Result(None);
const HEADERS: Type = Type::List(&Type::Tuple(&[STRING, STRING]));
const ADDRESS: Type = Type::Record(&[("class", STRING), ("name", STRING)]);
const USER: Type = Type::Record(&[("id", STRING), ("username", STRING)]);
const CALLER: Type = Type::Variant(&[("anonymous", None), ("user", Some(USER)), ("actor", Some(ADDRESS))]);
const REQUEST: Type =
    Type::Record(&[("method", STRING), ("path", STRING), ("headers", HEADERS), ("body", BYTES)]);
const RESPONSE: Type = Type::Record(&[("status", U16), ("headers", HEADERS), ("body", BYTES)]);
const MESSAGE: Type = Type::Variant(&[("text", Some(STRING)), ("binary", Some(BYTES))]);
const VALUES: Type = Type::List(&Type::Variant(&[
    ("null", None),
    ("integer", Some(Type::Primitive(Primitive::S64))),
    ("real", Some(Type::Primitive(Primitive::F64))),
    ("text", Some(STRING)),
    ("blob", Some(BYTES)),
]));
const ROWS: Type = Type::Record(&[("columns", Type::List(&STRING)), ("rows", Type::List(&VALUES))]);

const fn function(name: &'static str, parameters: &'static [Type], result: Option<Type>) -> Function {
    Function { name, parameters, result }
}

/// What a component may import.
pub(super) const IMPORTS: &[Interface] = &[
    Interface { name: "env", functions: &[function("get", &[STRING], Some(Type::Option(&STRING)))] },
    Interface {
        name: "storage",
        functions: &[
            function("execute", &[STRING, VALUES], Some(Type::Result(Some(&U64)))),
            function("query", &[STRING, VALUES], Some(Type::Result(Some(&ROWS)))),
        ],
    },
    Interface {
        name: "actors",
        functions: &[function("call", &[ADDRESS, REQUEST], Some(Type::Result(Some(&RESPONSE))))],
    },
    Interface {
        name: "alarm",
        functions: &[
            function("set", &[Type::Option(&U64)], None),
            function("get", &[], Some(Type::Option(&U64))),
        ],
    },
    Interface {
        name: "sockets",
        functions: &[
            function("all", &[], Some(Type::List(&STRING))),
            function("send", &[STRING, MESSAGE], Some(DONE)),
            function("close", &[STRING, U16, STRING], Some(DONE)),
        ],
    },
    Interface {
        name: "host",
        functions: &[
            function("this", &[], Some(ADDRESS)),
            function("now", &[], Some(U64)),
            function("random", &[U32], Some(BYTES)),
            function("log", &[STRING], None),
        ],
    },
];

/// What a component has to export.
pub(super) const EXPORTS: &[Function] = &[
    function("fetch", &[CALLER, REQUEST], Some(Type::Result(Some(&RESPONSE)))),
    function("on-init", &[], Some(DONE)),
    function("on-alarm", &[], Some(DONE)),
    function(
        "on-socket-open",
        &[STRING, CALLER, REQUEST],
        Some(Type::Result(Some(&Type::Option(&RESPONSE)))),
    ),
    function("on-socket-message", &[STRING, CALLER, MESSAGE], Some(DONE)),
    function("on-socket-close", &[STRING], Some(DONE)),
];
