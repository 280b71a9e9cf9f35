//! What a module implements, and the requests that it gets.

use crate::{
    error::{Error, Result},
    host::Host,
};
use charter_module_protocol::{Caller, Description, HttpResponse, Object, UninstallOutlook};
use charter_module_screens::Screens;
use serde::de::DeserializeOwned;
use std::{collections::HashMap, path::PathBuf};

/// A module. Implement the methods as `async fn`; `module.proto` has their time limits.
pub trait Module: Sized + Send + Sync + 'static {
    /// Returns the module's name and catalog.
    fn describe() -> Description;

    /// Returns what the dashboard shows of the module's objects.
    fn screens() -> Option<Screens> {
        None
    }

    /// Begins the work. This `host` acts on the module's own initiative, so no permission is checked for it.
    fn start(host: Host, data_folder: PathBuf) -> impl Future<Output = Result<Self>> + Send;

    /// Answers a request. It runs to its end even if the client disconnects.
    fn handle(&self, request: Request) -> impl Future<Output = Result<HttpResponse>> + Send;

    /// Ends the work, before the process and its process group are ended.
    fn stop(&self) -> impl Future<Output = Result> + Send {
        async { Ok(()) }
    }

    /// Returns why an object must not be deleted through Charter's own API now, if there is a reason. It must change
    /// nothing, and is only called if the module needs its data folder.
    fn pre_delete_object(&self, _object: Object) -> impl Future<Output = Result<Option<String>>> + Send {
        async { Ok(None) }
    }

    /// Returns what the preview of an uninstallation should say. It must change nothing.
    fn preview_uninstall(&self) -> impl Future<Output = Result<UninstallOutlook>> + Send {
        async { Ok(UninstallOutlook::default()) }
    }

    /// Returns why the module must not be uninstalled now, if there is a reason.
    fn pre_uninstall(&self) -> impl Future<Output = Result<Option<String>>> + Send {
        async { Ok(None) }
    }

    /// Deletes the module's data. Charter deletes the data folder afterwards. After a crash it is called again.
    fn delete_data(&self) -> impl Future<Output = Result> + Send {
        async { Ok(()) }
    }
}

/// A request under `/api/v1/modules/NAME/api/`.
pub struct Request {
    /// `GET`, `POST`, `PUT`, `PATCH` or `DELETE`.
    pub method: String,
    /// The decoded segments of the path. None is empty, `.` or `..`.
    pub path: Vec<String>,
    /// The query as it was sent.
    pub query: String,
    /// The few headers that Charter passes on, in lower case.
    pub headers: HashMap<String, String>,
    /// The bytes that the client sent.
    pub body: Vec<u8>,
    /// The user whom Charter has authenticated.
    pub caller: Caller,
    /// Acts for that user, with their permissions, until the request is answered.
    pub host: Host,
}

impl Request {
    /// Returns the segments of the path, for `match`.
    pub fn segments(&self) -> Vec<&str> {
        self.path.iter().map(String::as_str).collect()
    }

    /// Reads the body as JSON. No body counts as `{}`.
    pub fn json<T: DeserializeOwned>(&self) -> Result<T> {
        let body = self.body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&self.body);
        serde_json::from_slice(if body.is_empty() { b"{}" } else { body })
            .map_err(|error| Error::invalid(format!("the body can't be read: {error}")))
    }
}
