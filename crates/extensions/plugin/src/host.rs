//! The host's end: starts a plugin, connects to it, watches it, and stops it.

use crate::{
    error::{PluginError, StartError},
    handshake::{self, CLIENT_CERTIFICATE, Protocol, SOCKET_FOLDER},
    output::{LINE_BYTES_MAX, PluginLog, next_line},
    process::ProcessGroup,
    proto::{
        CheckRequest, Empty, SERVING, grpc_controller_client::GrpcControllerClient,
        grpc_stdio_client::GrpcStdioClient, health_client::HealthClient,
    },
    tls::Identity,
    transport::connect,
};
use std::{io, path::Path, process::Stdio, time::Duration};
use tokio::{
    io::{AsyncBufRead, BufReader},
    process::{Child, Command},
    task::JoinSet,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;
use tonic::transport::Channel;

/// The only variables that a plugin inherits. The others may hold the host's secrets.
const INHERITED: [&str; 6] = ["PATH", "LANG", "LC_ALL", "TZ", "SSL_CERT_FILE", "SSL_CERT_DIR"];
const HEALTH_EVERY: Duration = Duration::from_secs(2);
const HEALTH_TIMEOUT: Duration = Duration::from_secs(10);
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the last lines may take. A descendant that left the process group can keep the pipes open.
const OUTPUT_TIMEOUT: Duration = Duration::from_millis(500);
const TWO_HANDSHAKES: PluginError = PluginError::Handshake("it printed two handshake lines");

#[derive(Debug, Clone, Copy)]
pub struct Launch<'a> {
    pub protocol: Protocol,
    /// The plugin's name in the log.
    pub name: &'a str,
    /// The absolute path of the program. It gets no arguments.
    pub program: &'a Path,
    /// Its working and home folder.
    pub home: &'a Path,
    /// How long it may take until it is connected and healthy.
    pub timeout: Duration,
}

/// A running plugin. Dropping it kills the process and its descendants.
pub struct Plugin {
    channel: Channel,
    process: Process,
}

struct Process {
    group: ProcessGroup,
    child: Child,
    log: PluginLog,
    readers: JoinSet<()>,
    second_handshake: CancellationToken,
}

impl Plugin {
    /// Starts a plugin and connects to it. After a refusal, no process of it is left.
    pub async fn start(launch: Launch<'_>) -> Result<Self, StartError> {
        let identity = Identity::generate()?;
        let mut process = Process::spawn(launch, &identity).await?;
        let connected = timeout(launch.timeout, process.connect(launch.protocol, &identity)).await;
        match connected.unwrap_or(Err(PluginError::Timeout)) {
            Ok(channel) => Ok(Self { channel, process }),
            Err(error) => {
                let second_handshake = process.second_handshake.clone();
                let last_lines = process.end().await;
                let cause = if second_handshake.is_cancelled() { TWO_HANDSHAKES } else { error };
                Err(StartError { cause, last_lines })
            }
        }
    }

    /// Returns the connection, for the application's services.
    pub fn channel(&self) -> Channel {
        self.channel.clone()
    }

    /// Waits until the plugin exits or stops answering.
    pub async fn failure(&mut self) -> PluginError {
        let unhealthy = async {
            while is_healthy(&self.channel).await {
                sleep(HEALTH_EVERY).await;
            }
            // If the process is exiting, its status is the better reason.
            sleep(OUTPUT_TIMEOUT).await;
        };
        tokio::select! {
            status = self.process.child.wait() => status.map_or_else(PluginError::Io, PluginError::Exited),
            () = self.process.second_handshake.cancelled() => TWO_HANDSHAKES,
            () = unhealthy => PluginError::Unhealthy,
        }
    }

    /// Asks the plugin to exit, and kills what is left after two seconds. Returns what it printed last.
    pub async fn stop(mut self) -> Vec<String> {
        let exited = async {
            // Go's plugins close the connection before they answer, so the result means nothing.
            drop(GrpcControllerClient::new(self.channel).shutdown(Empty {}).await);
            self.process.child.wait().await
        };
        if timeout(EXIT_TIMEOUT, exited).await.is_err() {
            self.process.log.write("[WARN] the program did not exit in time, and is killed");
        }
        self.process.end().await
    }
}

impl Process {
    async fn spawn(launch: Launch<'_>, identity: &Identity) -> io::Result<Self> {
        let group = ProcessGroup::new()?;
        let protocol = launch.protocol;
        let mut command = Command::new(launch.program);
        command
            .env_clear()
            .envs(INHERITED.iter().filter_map(|name| Some((name, std::env::var_os(name)?))))
            .env(protocol.cookie_key, protocol.cookie_value)
            .env("PLUGIN_PROTOCOL_VERSIONS", protocol.version.to_string())
            .envs([("PLUGIN_MIN_PORT", "10000"), ("PLUGIN_MAX_PORT", "25000")])
            .env(CLIENT_CERTIFICATE, identity.certificate_pem())
            // Before 1.5, go-plugin puts its socket into TMPDIR.
            .envs([(SOCKET_FOLDER, group.folder()), ("TMPDIR", group.folder()), ("HOME", launch.home)])
            .current_dir(launch.home)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let child = group.spawn(&mut command).await?;
        let log = PluginLog::new(launch.name, protocol.cookie_value);
        Ok(Self { group, child, log, readers: JoinSet::new(), second_handshake: CancellationToken::new() })
    }

    async fn connect(&mut self, protocol: Protocol, identity: &Identity) -> Result<Channel, PluginError> {
        let line = self.first_line().await?;
        let handshake = handshake::parse(&line, protocol.version, self.group.folder())?;
        let tls = identity
            .trusting(&handshake.certificate)
            .map_err(|_| PluginError::Handshake("its certificate can't be read"))?;
        let channel = connect(&handshake.address, &tls).await.map_err(PluginError::Connect)?;
        self.readers.spawn(log_redirected_output(channel.clone(), self.log.clone()));
        match is_healthy(&channel).await {
            true if self.second_handshake.is_cancelled() => Err(TWO_HANDSHAKES),
            true => Ok(channel),
            false => Err(PluginError::Unhealthy),
        }
    }

    /// Returns the first line of stdout. All other output goes to the log.
    async fn first_line(&mut self) -> Result<Vec<u8>, PluginError> {
        let pipes = self.child.stdout.take().zip(self.child.stderr.take());
        let (stdout, stderr) = pipes.ok_or_else(|| io::Error::from(io::ErrorKind::BrokenPipe))?;
        self.readers.spawn(log_lines(BufReader::new(stderr), self.log.clone(), None));
        let mut stdout = BufReader::new(stdout);
        let exited = async {
            let _status = self.child.wait().await;
            sleep(OUTPUT_TIMEOUT).await;
        };
        let line = tokio::select! {
            biased;
            line = next_line(&mut stdout) => line,
            () = exited => None,
        };
        match line {
            None => Err(PluginError::NoHandshake(self.child.wait().await?)),
            Some(line) if line.len() >= LINE_BYTES_MAX => {
                Err(PluginError::Handshake("it is longer than 64 KiB"))
            }
            Some(line) => {
                self.readers.spawn(log_lines(stdout, self.log.clone(), Some(self.second_handshake.clone())));
                Ok(line)
            }
        }
    }

    /// Returns what it printed last.
    async fn end(mut self) -> Vec<String> {
        self.group.end(&mut self.child).await;
        let drained = async { while self.readers.join_next().await.is_some() {} };
        if timeout(OUTPUT_TIMEOUT, drained).await.is_err() {
            self.readers.shutdown().await;
        }
        self.log.last_lines()
    }
}

async fn is_healthy(channel: &Channel) -> bool {
    let request = CheckRequest { service: "plugin".to_owned() };
    let response = timeout(HEALTH_TIMEOUT, HealthClient::new(channel.clone()).check(request)).await;
    matches!(response, Ok(Ok(response)) if response.get_ref().status == SERVING)
}

async fn log_lines(
    mut pipe: impl AsyncBufRead + Unpin,
    log: PluginLog,
    on_handshake: Option<CancellationToken>,
) {
    while let Some(line) = next_line(&mut pipe).await {
        let line = String::from_utf8_lossy(&line);
        match &on_handshake {
            Some(signal) if handshake::is_handshake(&line) => signal.cancel(),
            _ => log.write(&line),
        }
    }
}

/// Since 1.1, go-plugin sends what Go code prints over a stream. Other plugins don't have the service.
async fn log_redirected_output(channel: Channel, log: PluginLog) {
    let Ok(mut stream) = GrpcStdioClient::new(channel).stream_stdio(Empty {}).await else { return };
    while let Ok(Some(output)) = stream.get_mut().message().await {
        String::from_utf8_lossy(&output.data).lines().for_each(|line| log.write(line));
    }
}
