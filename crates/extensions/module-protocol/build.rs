//! Generates the code for the files in `proto`. It needs no `protoc`.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed=proto");
    let files = protox::compile(["module.proto", "peer.proto", "runtime.proto"], ["proto"])?;
    Ok(tonic_prost_build::configure().build_transport(false).compile_fds(files)?)
}
