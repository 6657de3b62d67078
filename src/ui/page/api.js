// Requests to the server that has sent the page.

// A request that has failed. It has no `status` if suil itself has not answered.
class RequestError extends Error {}

// After this time without an answer, a request is given up.
const REQUEST_LIMIT = 60_000;

// Who signed in, and the address of GitHub; both are null for a server that only reads.
let me = { login: null, github: null, repos: null };

// Returns the value of the answer, and its text for a comparison with the last one.
async function api(path, options = {}) {
  let response, text;
  try {
    const headers = { Accept: "application/json", ...options.headers };
    response = await fetch("/v1/" + path, { ...options, headers, signal: AbortSignal.timeout(REQUEST_LIMIT) });
    text = await response.text();
  } catch {
    throw new RequestError("The server does not answer. Is `suil serve` still running?");
  }

  if (response.status === 401) {
    location.replace(document.getElementById("page").dataset.login + query({ next: "/" + location.hash }));
    throw Object.assign(new RequestError("You are logged out."), { status: 401 });
  }
  // A proxy answers with a page of its own if the server is down.
  if (!response.headers.get("Content-Type")?.includes("json")) throw new RequestError(`The server does not answer (status ${response.status}).`);

  const value = JSON.parse(text);
  if (!response.ok) throw Object.assign(new RequestError(value.message), { details: value.details, status: response.status });
  return { value, text };
}

// For a part of a view that may be missing without the rest.
async function tryApi(path) {
  try {
    return await api(path);
  } catch (error) {
    if (!error.status) throw error;
    return { error, text: error.message };
  }
}

// Sends the request of a button to a GitHub server. Returns the answer, or nothing after a failure.
async function act(button, path, body, question, method = "POST") {
  if (question && !confirm(question)) return;
  button.disabled = true;
  try {
    const { value } = await api(path, { method, headers: { "Content-Type": "application/json" }, body: JSON.stringify(body ?? {}) });
    button.textContent = "Requested";
    setTimeout(refresh, method === "POST" ? 1500 : 0);
    return value;
  } catch (error) {
    button.disabled = false;
    button.after(failure(error));
  }
}

const action = (label, path, body, question, method) =>
  h("button.main.quiet", { type: "button", "data-key": `${path} ${body?.stack_key ?? ""}`, onclick: (event) => act(event.currentTarget, path, body, question, method) }, label);
