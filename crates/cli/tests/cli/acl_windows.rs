//! `charter acl` on a real Samba server, checked with Samba's own client, and on a file of descriptors.

use crate::support::{Home, finish};
use charter_test_services::{Kdc, Samba, Tool, installed};
use std::process::Command;

const MANUAL: &str = include_str!("../../../../docs/acl/acl-windows.md");
const MANUAL_SHARE: &str = "smb://admin@files.example/files";

/// Returns the commands of the manual, each with its output.
fn walkthrough() -> Vec<(&'static str, &'static str)> {
    let blocks = MANUAL.split("```console").skip(1).map(|rest| rest.split_once("\n```").unwrap().0);
    let steps = blocks.flat_map(|block| block.split("\n$ ").skip(1));
    steps.map(|step| step.split_once('\n').unwrap_or((step, ""))).collect()
}

#[test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
fn walkthrough_of_the_manual_works_on_a_share() {
    let samba = Samba::start().unwrap();
    let home = Home::new();
    let share = samba.address("admin", "files");
    let password = [("CHARTER_SMB_PASSWORD", &*samba.password)];
    let smbclient =
        |user, share, commands| finish(samba.smbclient(user, share).args(["-c", commands]), "figures");
    let may_read = |user| {
        let result = smbclient(user, "files", "get projects/budget.txt -");
        assert!(result.code == 0 || result.stdout.contains("ACCESS_DENIED"), "{}", result.stdout);
        result.stdout.contains("figures")
    };

    // The share as an administrator finds it.
    let entries =
        "{ identity => 'Administrators', rights => [full] }, { identity => 'staff', rights => [modify] }";
    let declare = |path| {
        format!(
            "acl {{ '{path}': purge => true, inherit_parent_permissions => false, permissions => [{entries}] }}\n"
        )
    };
    smbclient("admin", "setup", "mkdir projects").done();
    home.file("setup.pp", &(declare("/") + &declare("/projects")));
    let setup = samba.address("admin", "setup");
    home.run_in(&password, &format!("acl plan setup.pp --out setup.json --target {setup}")).done();
    home.run_with(&["acl", "apply", "setup.json", "--password-stdin"], &samba.password).done();
    smbclient("admin", "files", "put - projects/budget.txt").done();
    assert!(may_read("bob") && may_read("tim") && !may_read("зоя"));

    let steps = walkthrough();
    assert!(steps.len() >= 7);
    for (line, expected) in steps {
        let charter = home.command();
        let script = format!("exec 2>&1; charter() {{ \"$0\" \"$@\"; }}; share={share}; {line}");
        let mut shell = Command::new("sh");
        shell.args(["-c", &script]).arg(charter.get_program()).current_dir(home.path("")).env_clear();
        shell.envs(charter.get_envs().filter_map(|(name, value)| Some((name, value?)))).envs(password);
        let output = finish(shell.env("PATH", "/usr/bin:/bin"), "").done().stdout;
        assert_eq!(output.replace(&share, MANUAL_SHARE).trim_end(), expected, "{line}");
    }
    assert!(!may_read("bob") && may_read("tim"));
    assert!(!std::fs::read_to_string(home.path("plan.json")).unwrap().contains(&samba.password));

    let run = |args: &str| home.run_in(&password, &format!("acl {args} --target {share}"));
    run("apply plan.json").fails(5, "the state has moved");
    run("undo 1 --reason Mistake").done();
    assert!(may_read("bob"));
    let drift = run("drift projects.pp --detailed-exitcode");
    assert!(drift.code == 6 && drift.stdout.contains("cause: undo 2 of the set `default`, by admin at"));
    assert_eq!(run("history -o json").done().json()[1]["reason"], "Bob has left the project");

    let plan = format!("acl plan projects.pp --target {share}");
    home.run_in(&[("CHARTER_PASSWORD", &samba.password)], &plan).fails(2, "CHARTER_SMB_PASSWORD");
    home.run_in(&[("CHARTER_SMB_PASSWORD", "wrong")], &plan).fails(4, "refused to sign in admin");
}

#[test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
fn a_file_of_descriptors_is_changed_in_place() {
    let home = Home::new();
    home.file("saved.txt", "temp\r\nD:AI(A;OICIID;FA;;;BA)\r\ntemp\\a.txt\r\nD:AI(A;ID;FA;;;BA)\r\n");
    let accounts = MANUAL.split_once("```csv\n").unwrap().1.split_once("```").unwrap().0;
    home.file("accounts.csv", accounts);
    home.file("site.pp", "acl { 'temp': permissions => [{ identity => 'Users', rights => [modify] }] }");
    let plan = "acl plan site.pp --target sddl:saved.txt --accounts accounts.csv --out plan.json -o json";
    assert_eq!(home.run(plan).done().json()["access"][0]["user"], r"CORP\ann");
    home.run("acl apply plan.json --accounts accounts.csv --target sddl:saved.txt").done();
    let saved = std::fs::read_to_string(home.path("saved.txt")).unwrap();
    assert!(saved.ends_with("temp\\a.txt\r\nD:AI(A;ID;0x1301bf;;;BU)(A;ID;FA;;;BA)\r\n"), "{saved}");

    let refused = home.run("acl history --target smb://admin:hunter2@127.0.0.1/files");
    assert!(!refused.fails(2, "can't hold a password").stderr.contains("hunter2"));
}

#[test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
fn a_server_without_ntlm_is_reached_with_kerberos() {
    let kdc = Kdc::start().unwrap();
    let settings = "realm = LAB.TEST\nntlm auth = disabled\nkerberos method = dedicated keytab";
    let samba = Samba::start_with(&format!("{settings}\ndedicated keytab file = {}", kdc.keytab().display()))
        .unwrap();
    std::fs::create_dir(samba.shared_folder().join("lab")).unwrap();
    let home = Home::new();
    home.file("a.pp", "acl { lab: permissions => [{ identity => 'Everyone', rights => [modify] }] }");
    let plan = |variable: &str, value: &str, address: &str| {
        home.run_in(&[(variable, value)], &format!("acl plan a.pp --out plan.json --target {address}"))
    };
    let without_kdc = samba.address("lab.test;admin", "setup?kerberos");
    let with_kdc = format!("{without_kdc}=127.0.0.1:{}", kdc.port);

    let password = "CHARTER_SMB_PASSWORD";
    plan(password, &samba.password, &samba.address("admin", "setup")).fails(4, "use Kerberos");
    plan(password, "wrong", &with_kdc).fails(4, "code 24");
    plan(password, &kdc.password, &without_kdc).fails(1, "needs a domain controller");
    plan(password, &kdc.password, &samba.address("admin", "setup?kerberos")).fails(2, "needs the realm");
    plan(password, &kdc.password, &with_kdc).done();

    let tickets = format!("FILE:{}", kdc.kinit().unwrap().display());
    let cache = [("KRB5CCNAME", &*tickets)];
    home.run_in(&cache, "acl apply plan.json").done();
    // This share requires encryption.
    home.run_in(&cache, &format!("acl history --target {}", with_kdc.replace("setup", "c$"))).done();
    plan("KRB5CCNAME", "KEYRING:persistent:0", &with_kdc).fails(2, "of the type KEYRING");
    plan("KRB5CCNAME", &tickets, &with_kdc.replace("admin", "tim")).fails(4, "the tickets of admin@LAB.TEST");
    plan("KRB5CCNAME", &tickets, &without_kdc).fails(4, "kvno cifs/127.0.0.1");
    kdc.kvno().unwrap();
    assert!(plan("KRB5CCNAME", &tickets, &without_kdc).done().stdout.starts_with("No changes"));
}

#[test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
fn a_catalog_that_puppet_compiled_is_planned_and_applied() {
    Tool::PUPPET.require().unwrap();
    let home = Home::new();
    let sources = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cli/puppet");
    let mut puppet = Command::new(installed("puppet").unwrap());
    puppet.current_dir(sources).env("RUBYOPT", "-I.").env("LC_ALL", "C.UTF-8");
    puppet.args("catalog compile --manifest site.pp --modulepath modules --render-as json".split(' '));
    puppet.args(["--certname", "files", "--facts_terminus", "memory"]);
    for folder in ["codedir", "confdir", "logdir", "publicdir", "rundir", "ssldir", "vardir"] {
        puppet.arg(format!("--{folder}")).arg(home.path(folder));
    }
    home.file("catalog.json", &finish(&mut puppet, "").done().stdout);
    home.file("saved.txt", "c:/teams/\nD:AI\nc:/teams/sales/\nD:AI\nc:/teams/büro/\nD:AI\n");

    home.run("acl plan catalog.json --target sddl:saved.txt --out plan.json").done();
    home.run("acl apply plan.json").done();

    let saved = std::fs::read_to_string(home.path("saved.txt")).unwrap();
    let descriptors: Vec<&str> = saved.lines().skip(1).step_by(2).collect();
    assert_eq!(
        descriptors,
        ["D:AI", "D:AI(A;OICI;FW;;;BG)(A;OICI;0x1301bf;;;BU)", "D:AI(A;OICI;0x1301bf;;;BG)"]
    );
}
