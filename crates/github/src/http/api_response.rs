//! The responses of the API: values as JSON, and errors as `{code, message, details}`.

use axum::http::{HeaderName, StatusCode, header};
use axum::response::{IntoResponse, Response};
use suil_base::core::hidden_characters::escape_json;
use suil_base::core::{
    OUTPUT_VERSION, PlainValue, Problem, Problems, mask::mask_url_passwords, output_mask::mask_output,
    problem::ProblemKind,
};

/// A value; `version` is added in front.
pub struct ApiResponse(pub PlainValue);

/// The result of every API call.
pub type ApiResult = Result<ApiResponse, ApiError>;

impl IntoResponse for ApiResponse {
    fn into_response(self) -> Response {
        let mut whole = PlainValue::from_iter([("version", PlainValue::Int(OUTPUT_VERSION))]);
        if let PlainValue::Map(map) = self.0 {
            map.into_iter().for_each(|(key, value)| whole.set(key, value));
        }
        respond_with_plain(StatusCode::OK, &whole)
    }
}

/// A serializable value; `version` is added in front.
pub struct SerializedResponse<'a, T>(pub &'a T);

impl<T: serde::Serialize> IntoResponse for SerializedResponse<'_, T> {
    fn into_response(self) -> Response {
        #[derive(serde::Serialize)]
        struct Versioned<'a, T> {
            version: i64,
            #[serde(flatten)]
            rest: &'a T,
        }
        match serde_json::to_string(&Versioned { version: OUTPUT_VERSION, rest: self.0 }) {
            Ok(json) => respond_with_json(StatusCode::OK, &json),
            Err(_) => ApiError::internal("the value cannot be written as JSON").into_response(),
        }
    }
}

fn respond_with_plain(status: StatusCode, value: &PlainValue) -> Response {
    respond_with_json(status, &value.to_json_line())
}

/// The response contains no secrets, no passwords of addresses and no terminal control characters.
fn respond_with_json(status: StatusCode, json: &str) -> Response {
    let json = &mask_output(json);
    (status, [(header::CONTENT_TYPE, "application/json")], format!("{}\n", escape_json(&mask_url_passwords(json))))
        .into_response()
}

/// An API error. The message is for users, the code for programs.
#[derive(Debug)]
pub struct ApiError {
    status: StatusCode,
    code: &'static str,
    message: String,
    details: Vec<String>,
    header: Option<(HeaderName, &'static str)>,
}

impl ApiError {
    fn new(status: StatusCode, code: &'static str, message: impl Into<String>) -> ApiError {
        ApiError { status, code, message: message.into(), details: Vec::new(), header: None }
    }

    /// The request is invalid.
    pub fn invalid(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::BAD_REQUEST, "invalid", message)
    }

    pub fn too_large() -> ApiError {
        ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, "invalid", "the request is too large")
    }

    pub fn unauthorized() -> ApiError {
        let message = "a token is required: send `Authorization: Bearer TOKEN`";
        let header = Some((header::WWW_AUTHENTICATE, "Bearer realm=\"suil\""));
        ApiError { header, ..ApiError::new(StatusCode::UNAUTHORIZED, "unauthorized", message) }
    }

    /// The credentials are invalid.
    pub fn unauthorized_because(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::UNAUTHORIZED, "unauthorized", message)
    }

    /// The request does not fit the current state. `code` says how.
    pub fn conflict(code: &'static str, message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::CONFLICT, code, message)
    }

    pub fn locked(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::LOCKED, "locked", message)
    }

    pub fn forbidden(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::FORBIDDEN, "forbidden", message)
    }

    pub fn not_found(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::NOT_FOUND, "not_found", message)
    }

    pub fn read_only() -> ApiError {
        let message = "this server is read-only: use GET or HEAD, and use the command line to make changes";
        let header = Some((header::ALLOW, "GET, HEAD"));
        ApiError { header, ..ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "invalid", message) }
    }

    /// True if the same request may succeed later.
    pub fn is_passing(&self) -> bool {
        self.status.is_server_error()
    }

    pub fn internal(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", message)
    }

    pub fn unavailable(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "unavailable", message)
    }
}

impl From<Problem> for ApiError {
    fn from(problem: Problem) -> ApiError {
        ApiError::from(vec![problem])
    }
}

impl From<Problems> for ApiError {
    /// Problems of the workspace or the store. The first one is the message, and all are in the details, with their
    /// notes and remedies.
    fn from(problems: Problems) -> ApiError {
        let told = |problem: &Problem| match problem.place {
            Some(place) => format!("{place}: {}", problem.what),
            None => problem.what.clone(),
        };
        let refused = problems.iter().any(|problem| problem.kind == ProblemKind::Refused);
        let message = problems.first().map_or("the request failed".to_owned(), told);
        let details = problems.iter().flat_map(|problem| {
            std::iter::once(told(problem))
                .chain(problem.notes.iter().map(|note| note.text.clone()))
                .chain(problem.help.clone())
        });
        let fault = match refused {
            true => ApiError::new(StatusCode::CONFLICT, "refused", message),
            false => ApiError::unavailable(message),
        };
        ApiError { details: details.collect(), ..fault }
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let value = PlainValue::from_iter([
            ("code", PlainValue::from(self.code)),
            ("message", PlainValue::from(self.message)),
            ("details", self.details.into_iter().map(PlainValue::from).collect()),
        ]);
        let mut response = respond_with_plain(self.status, &value);
        if let Some((name, value)) = self.header {
            response.headers_mut().insert(name, axum::http::HeaderValue::from_static(value));
        }
        response
    }
}
