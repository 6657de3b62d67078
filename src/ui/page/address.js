// The address behind `#`. It names the view, with its filters and its selection, so that any view can be shared.

// The repository that every view of a GitHub server shows. It is a part of each address and request.
let repo = null;

const part = encodeURIComponent;

function query(pairs) {
  const text = Object.entries(pairs).filter(([, value]) => value).map(([name, value]) => part(name) + "=" + part(value)).join("&");
  return text ? "?" + text : "";
}

const findRepo = (name) => me.repos?.find((one) => one.toLowerCase() === name.toLowerCase());
const repoPath = () => "repos/" + (repo ?? "-/-").split("/").map(part).join("/");

// A request or an address of the page, within the repository.
const scoped = (path, pairs) => path + query({ repo, ...pairs });
const place = (path, pairs) => "#/" + scoped(path, pairs);

const link = {
  // The key of a stack in another repository is `OWNER/NAME//KEY`.
  stack(key) {
    const [name, own] = key.split("//"), other = own && findRepo(name);
    return other ? place("stacks/" + part(own), { repo: other }) : place("stacks/" + part(key));
  },
  run: (id, stack) => place("runs/" + part(id), { stack }),
  module: (key) => place("modules/" + part(key)),
  node: (name) => place("nodes/" + part(name)),
  nodeRun: (id, node) => place("node-runs/" + part(id), { node }),
};

function readAddress() {
  const [path, rest] = location.hash.replace(/^#\/?/, "").split("?");
  const decode = (word) => { try { return decodeURIComponent(word); } catch { return word; } };
  return { path: path.split("/").filter(Boolean).map(decode), asked: new URLSearchParams(rest ?? "") };
}

const readFilters = (...names) => Object.fromEntries(names.map((name) => [name, readAddress().asked.get(name) ?? ""]));

function writeToAddress(pairs) {
  const { path, asked } = readAddress();
  const address = "#/" + path.map(part).join("/") + query({ ...Object.fromEntries(asked), ...pairs });
  if (address !== location.hash) history.replaceState(null, "", address);
}

// Changes a filter or the selection of the view.
function choose(pairs) {
  writeToAddress(pairs);
  return refresh();
}
