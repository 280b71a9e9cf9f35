//! Runs a nats-server with JetStream, in a temporary or a permanent folder.

use crate::{
    find,
    folder::Folder,
    process::{self, PORT_TRIES_MAX, Watchdog},
};
use anyhow::bail;
use std::{
    io::{BufRead, BufReader},
    net::{TcpListener, TcpStream},
    path::{Path, PathBuf},
    process::{Child, Command},
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};

/// The settings of a server.
#[derive(Debug, Clone, Default)]
pub struct NatsSettings {
    /// The data folder; a temporary one by default.
    pub folder: Option<PathBuf>,
    /// The port; a free one by default.
    pub port: Option<u16>,
    /// Text for the configuration file, such as `authorization { … }`. It must not contain a listen address.
    pub config: Option<String>,
    /// Starts the server without JetStream.
    pub without_jetstream: bool,
    /// The program; by default the one that is installed.
    pub program: Option<PathBuf>,
}

/// A running server. It is stopped on drop, and its temporary folder is removed.
pub struct Nats {
    program: PathBuf,
    settings: NatsSettings,
    name: String,
    port: u16,
    child: Mutex<Option<Child>>,
    watchdog: Watchdog,
    folder: Folder,
}

impl Nats {
    /// Starts a new server without authentication.
    ///
    /// # Errors
    /// Fails if no recent nats-server is installed, or if it does not start. The error contains the end of its log.
    pub fn start() -> anyhow::Result<Self> {
        Self::start_with(NatsSettings::default())
    }

    /// Starts a server in a permanent folder.
    ///
    /// # Errors
    /// As [`Nats::start`].
    pub fn start_in(folder: &Path, port: Option<u16>) -> anyhow::Result<Self> {
        let folder = Some(folder.to_path_buf());
        Self::start_with(NatsSettings { folder, port, ..NatsSettings::default() })
    }

    /// Starts the three nodes of a cluster. They need some seconds more to find each other and to elect a leader.
    ///
    /// # Errors
    /// As [`Nats::start`].
    pub fn start_cluster(program: Option<&Path>) -> anyhow::Result<Vec<Self>> {
        // The listeners are kept until all ports are chosen, so that the ports differ.
        let listeners = (0..3).map(|_| TcpListener::bind("127.0.0.1:0")).collect::<Result<Vec<_>, _>>()?;
        let addresses = listeners.iter().map(TcpListener::local_addr).collect::<Result<Vec<_>, _>>()?;
        drop(listeners);
        let routes: Vec<String> = addresses.iter().map(|address| format!("nats://{address}")).collect();
        let routes = routes.join(", ");
        let start = |address| {
            Self::start_with(NatsSettings {
                config: Some(format!("cluster {{ name: trio, listen: \"{address}\", routes: [{routes}] }}")),
                program: program.map(Path::to_owned),
                ..NatsSettings::default()
            })
        };
        addresses.into_iter().map(start).collect()
    }

    /// Starts a server with these settings.
    ///
    /// # Errors
    /// As [`Nats::start`].
    pub fn start_with(settings: NatsSettings) -> anyhow::Result<Self> {
        static COUNTER: AtomicU32 = AtomicU32::new(0);
        let number = COUNTER.fetch_add(1, Ordering::Relaxed);
        let folder = Folder::open(settings.folder.as_deref(), "charter-nats-")?;
        let watchdog = Watchdog::start("TERM", folder.to_remove())?;
        let mut server = Self {
            program: settings.program.clone().map_or_else(find::nats_server, Ok)?,
            name: format!("charter-{}-{number}", std::process::id()),
            port: 0,
            child: Mutex::default(),
            watchdog,
            settings,
            folder,
        };
        if let Some(config) = &server.settings.config {
            std::fs::write(server.config_file(), config)?;
        }
        server.first_start()?;
        Ok(server)
    }

    fn config_file(&self) -> PathBuf {
        self.folder.path().join("nats.conf")
    }

    fn log(&self) -> PathBuf {
        self.folder.path().join("log")
    }

    fn first_start(&mut self) -> anyhow::Result<()> {
        let port_file = self.folder.path().join("port");
        let last = std::fs::read_to_string(&port_file).ok().and_then(|text| text.trim().parse().ok());
        let mut next_port = self.settings.port.or(last);
        for _ in 0..PORT_TRIES_MAX {
            self.port = match next_port {
                Some(port) => port,
                None => process::free_port()?,
            };
            if self.start_process()? {
                std::fs::write(&port_file, self.port.to_string())?;
                return Ok(());
            }
            if !process::log_tail(&self.log()).contains("address already in use") {
                break;
            }
            next_port = self.settings.port;
        }
        bail!("nats-server did not start: {}", process::log_tail(&self.log()))
    }

    /// Starts the process. Returns whether the server became ready.
    fn start_process(&self) -> anyhow::Result<bool> {
        let mut command = Command::new(&self.program);
        command.args(["--addr", "127.0.0.1", "--port", &self.port.to_string(), "--server_name", &self.name]);
        if !self.settings.without_jetstream {
            command.arg("--jetstream").arg("--store_dir").arg(self.folder());
        }
        if self.settings.config.is_some() {
            command.arg("--config").arg(self.config_file());
        }
        let mut child = process::spawn(&mut command, &self.log())?;
        self.watchdog.watch(&child);
        let up = process::wait_ready(&mut child, || self.is_listening())?;
        if !up {
            self.watchdog.forget();
        }
        *self.child() = up.then_some(child);
        Ok(up)
    }

    /// Returns whether this server listens on its port.
    fn is_listening(&self) -> bool {
        let Ok(stream) = TcpStream::connect(("127.0.0.1", self.port)) else { return false };
        let _ = stream.set_read_timeout(Some(Duration::from_secs(2)));
        let mut greeting = String::new();
        let read = BufReader::new(stream).read_line(&mut greeting);
        read.is_ok() && greeting.starts_with("INFO ") && greeting.contains(&self.name)
    }

    fn child(&self) -> MutexGuard<'_, Option<Child>> {
        self.child.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the URL without credentials.
    pub fn url(&self) -> String {
        format!("nats://127.0.0.1:{}", self.port)
    }

    /// Returns the URL with the credentials of a user.
    pub fn url_as(&self, user: &str, password: &str) -> String {
        format!("nats://{user}:{password}@127.0.0.1:{}", self.port)
    }

    /// Returns the port, which remains the same after a restart.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Returns the folder of JetStream's data. It may be copied or replaced while the server is stopped.
    pub fn folder(&self) -> PathBuf {
        self.folder.path().join("streams")
    }

    /// Returns the server's process id, while it runs.
    pub fn pid(&self) -> Option<u32> {
        self.child().as_ref().map(Child::id)
    }

    /// Kills the server with SIGKILL. Its folder remains for [`Nats::restart`].
    ///
    /// # Errors
    /// Fails if the process can't be ended.
    pub fn kill(&self) -> anyhow::Result<()> {
        self.end("KILL")
    }

    /// Shuts the server down. Its folder remains for [`Nats::restart`].
    ///
    /// # Errors
    /// Fails if the process can't be ended.
    pub fn stop(&self) -> anyhow::Result<()> {
        self.end("TERM")
    }

    fn end(&self, signal: &str) -> anyhow::Result<()> {
        let Some(mut child) = self.child().take() else { return Ok(()) };
        process::end(&mut child, signal)?;
        self.watchdog.forget();
        Ok(())
    }

    /// Starts the server again with the same folder and port. Stops it first if it runs.
    ///
    /// # Errors
    /// As [`Nats::start`].
    pub fn restart(&self) -> anyhow::Result<()> {
        self.stop()?;
        for _ in 0..PORT_TRIES_MAX {
            if self.start_process()? {
                return Ok(());
            }
            std::thread::sleep(Duration::from_millis(250));
        }
        bail!("nats-server did not start again: {}", process::log_tail(&self.log()))
    }
}

impl Drop for Nats {
    fn drop(&mut self) {
        if self.stop().is_err() {
            // The watchdog ends the server then.
            self.watchdog.detach();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[ignore = "needs NATS: make test SUITE=databases"]
    fn killed_server_restarts_with_its_port_and_folder() {
        let server = Nats::start().unwrap();
        let url = server.url();
        let folder = server.folder();
        let pid = server.pid();
        server.kill().unwrap();
        assert!(!server.is_listening());
        assert!(folder.exists());

        server.restart().unwrap();

        assert_eq!((server.url(), server.folder()), (url, folder.clone()));
        assert_ne!(server.pid(), pid);
        assert!(server.is_listening());
        drop(server);
        assert!(!folder.exists());
    }

    #[test]
    #[ignore = "needs NATS: make test SUITE=databases"]
    fn port_in_use_is_reported() {
        let first = Nats::start().unwrap();
        let folder = tempfile::tempdir().unwrap();
        let error = Nats::start_in(folder.path(), Some(first.port())).map(drop).unwrap_err();
        assert!(error.to_string().contains("address already in use"), "{error}");
    }

    #[test]
    #[ignore = "needs NATS: make test SUITE=databases"]
    fn configuration_is_applied() {
        let config = "authorization { user: ada, password: secret }".to_owned();
        let server =
            Nats::start_with(NatsSettings { config: Some(config), ..NatsSettings::default() }).unwrap();
        let stream = TcpStream::connect(("127.0.0.1", server.port())).unwrap();
        let mut greeting = String::new();
        BufReader::new(stream).read_line(&mut greeting).unwrap();
        assert!(greeting.contains("\"auth_required\":true"), "{greeting}");
    }
}
