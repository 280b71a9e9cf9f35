//! Generates the code for `proto/agent.proto`. It needs no `protoc`.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed=proto");
    let files = protox::compile(["agent.proto"], ["proto", "../module-protocol/proto"])?;
    let generator = tonic_prost_build::configure().build_transport(false);
    Ok(generator.extern_path(".charter.module.v1", "::charter_module_protocol").compile_fds(files)?)
}
