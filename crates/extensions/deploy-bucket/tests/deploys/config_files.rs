//! Files of values as people, editors and shells save them.

use crate::{app_in_folder, deploy, refusal};
use charter_deploy_bucket::{VALUES_BYTES_MAX, Values};

const FILE: &str = "# Texts\nGREETING=Grüß dich 👩‍💻\nURL=\"https://example.org/?a=1#b\"\nLIMIT=10\n";
const CANONICAL: &str = "GREETING='Grüß dich 👩‍💻'\nLIMIT='10'\nURL='https://example.org/?a=1#b'\n";

fn utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(unit).collect()
}

fn value(line: &str) -> String {
    Values::from_file(line.as_bytes()).unwrap().get("A").unwrap().to_owned()
}

#[test]
fn ways_to_save_a_file_give_the_same_values() {
    let windows = format!("\u{feff}{}", FILE.replace('\n', "\r\n"));
    let without_comment = FILE.replace("# Texts\n", "");
    for (way, bytes) in [
        ("as it is", FILE.into()),
        ("Notepad", windows.clone().into()),
        ("a mark before the first name", format!("\u{feff}{without_comment}").into()),
        ("PowerShell", utf16(&windows, u16::to_le_bytes)),
        ("UTF-16, big-endian", utf16(&windows, u16::to_be_bytes)),
        ("old Mac line ends", FILE.replace('\n', "\r").into()),
        ("mixed line ends", FILE.replacen('\n', "\r\n", 2).into()),
        ("no last line end", FILE.trim_end().into()),
        ("blank lines", FILE.replace('\n', "\n \t\n\n").into()),
        ("trailing spaces and indentation", FILE.replace('\n', " \n\t").into()),
        (
            "no-break spaces from a web page",
            FILE.replace("LIMIT=10", "\u{a0}LIMIT\u{a0}=\u{a0}10\u{a0}").into(),
        ),
        ("inline comments", FILE.replace('\n', " # why\n").into()),
        ("export", FILE.replace("\nL", "\nexport L").replace("\nU", "\nexport  U").into()),
        ("spaces around =", FILE.replace("L=", "L = ").replace("T=", "T = ").into()),
        ("other quotes", FILE.replace('"', "'").replace("10", "\"10\"").into()),
    ] {
        assert_eq!(
            Values::from_file(&bytes).map(|values| values.to_canonical()),
            Ok(CANONICAL.into()),
            "{way}"
        );
    }
}

#[test]
fn nothing_in_a_value_is_interpreted() {
    for (line, expected) in [
        ("A=", ""),
        ("A= # none", ""),
        ("A=#fff", "#fff"),
        ("A=a#b", "a#b"),
        ("A=YQ==", "YQ=="),
        ("A=it's", "it's"),
        ("A=007", "007"),
        (r"A=C:\new\table", r"C:\new\table"),
        (r#"A="$HOME\n${B}""#, r"$HOME\n${B}"),
        ("A=' a\tb '", " a\tb "),
        ("A='a # b' # it's c", "a # b"),
        (r#"A={"a": "b"}"#, r#"{"a": "b"}"#),
        ("A=u\u{308}\u{a0}貉", "u\u{308}\u{a0}貉"),
    ] {
        assert_eq!(value(line), expected, "{line}");
    }
}

#[test]
fn error_names_the_line_and_never_its_content() {
    for (line, problem) in [
        ("hunter2", "it is not of the form NAME=value"),
        ("A: hunter2", "it is not of the form NAME=value"),
        ("[hunter2]", "it is not of the form NAME=value"),
        ("=hunter2", "a name has only"),
        ("2hunter2=a", "a name has only"),
        ("set A=hunter2", "a name has only"),
        ("$env:A=hunter2", "a name has only"),
        ("FIRST=hunter2", "this name is set twice"),
        ("A=\"hunter2\nhunter2\"", "the line does not end with the closing quote"),
        ("A='hunter2'x", "the line does not end with the closing quote"),
        ("A=“hunter2”", "the value begins with a typographic quote"),
        ("A=hunter2\u{1b}[0m", "the value contains a control character"),
    ] {
        let message = refusal(Values::from_file(format!("FIRST=hunter2\r\n\r\n# note\r\n{line}").as_bytes()));
        assert!(message.starts_with(&format!("line 4: {problem}")), "{line}: {message}");
        assert!(!message.contains("hunter2"), "{message}");
    }
    let others = [
        refusal(Values::from_canonical(b"A=hunter2\n")),
        refusal(Values::from_canonical(b"B='hunter2'\nA='hunter2'\n")),
        refusal(Values::from_pairs([("A".into(), "hunter2\nB='hunter2'".into())])),
        refusal(Values::from_pairs([("hunter2!".into(), String::new())])),
    ];
    assert!(others.iter().all(|message| !message.contains("hunter2")), "{others:?}");
}

#[test]
fn unknown_encoding_is_refused_and_not_guessed() {
    let mut cut_short = utf16("\u{feff}A=1", u16::to_le_bytes);
    cut_short.pop();
    let utf32 = "\u{feff}A=1".chars().flat_map(|c| u32::from(c).to_le_bytes()).collect();
    for bytes in [b"A=Gr\xfc\xdf".to_vec(), utf16("A=1", u16::to_le_bytes), cut_short, utf32] {
        assert_eq!(
            refusal(Values::from_file(&bytes)),
            "the file is not text in UTF-8: save it in that encoding"
        );
    }
}

#[test]
fn sizes_are_limited() {
    let of_size = |bytes: usize| format!("A={}", "x".repeat(bytes - "A=''\n".len()));
    let largest = Values::from_file(of_size(VALUES_BYTES_MAX).as_bytes()).unwrap();
    assert_eq!(largest.to_canonical().len(), 65_536);
    assert_eq!(
        refusal(Values::from_file(of_size(VALUES_BYTES_MAX + 1).as_bytes())),
        "the values of a class have at most 64 KiB"
    );
    assert!(Values::from_file("#".repeat(1 << 20).as_bytes()).unwrap().is_empty());
    assert_eq!(
        refusal(Values::from_file("#".repeat((1 << 20) + 1).as_bytes())),
        "the file is larger than 1 MiB"
    );
}

#[test]
fn error_of_a_file_names_its_path() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("貉 (copy 2).ENV");
    let named = format!("`{}`: ", path.display());
    assert!(refusal(Values::read(&path)).starts_with(&format!("{named}No such file")));

    std::fs::write(&path, FILE).unwrap();
    assert_eq!(Values::read(&path).unwrap().to_canonical(), CANONICAL);

    std::fs::write(&path, "#".repeat(2 << 20)).unwrap();
    assert_eq!(refusal(Values::read(&path)), format!("{named}the file is larger than 1 MiB"));
}

#[test]
fn other_values_win_by_name() {
    let [deployed, node] = [b"A=1\nB=1", b"B=2\nC=2"].map(|file| Values::from_file(file).unwrap());
    assert_eq!(deployed.overridden_by(&node).to_canonical(), "A='1'\nB='2'\nC='2'\n");
}

#[tokio::test]
async fn debug_and_plans_show_names_and_no_values() {
    let (_folder, app) = app_in_folder();
    deploy(&app, &["actor room=A", "config room=API_KEY=hunter1"]).await;
    let plan = deploy(&app, &["config room=API_KEY=hunter2"]).await;
    let version = app.load(&plan.target.version).await.unwrap();

    for shown in [
        format!("{version:#?}"),
        format!("{:?}", version.values),
        format!("{:?} {}", plan.differences, plan.differences[0]),
        format!("{:?} {}", plan.warnings, plan.warnings[0]),
    ] {
        assert!(shown.contains("API_KEY") && !shown.contains("hunter"), "{shown}");
    }
    assert!(!plan.manifest.to_string().contains("hunter"));
}

#[test]
fn class_has_at_most_500_values() {
    let file = |count: usize| (0..count).map(|number| format!("N{number}=\n")).collect::<String>();
    assert_eq!(Values::from_file(file(500).as_bytes()).unwrap().names().count(), 500);
    assert_eq!(refusal(Values::from_file(file(501).as_bytes())), "a class has at most 500 values");
}
