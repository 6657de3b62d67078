// The views of stacks: their graph, their list, one stack, locks, drift, modules and the audit log.

const SIGN_TONES = { "+": "good", "-": "bad", "~": "warn", "±": "warn", "-/+": "warn", "+/-": "warn" };
const MOST_PLAN_LINES = 3000;

// The `brief` of a phase or of a drift check: `+1 ~2`, or the first line of its error.
function briefResult({ brief, error, summary }) {
  if (error) return h("small.reason", brief);
  if (brief === "none") return muted("no changes");
  const title = Object.entries(summary).filter(([, count]) => count).map(([name, count]) => `${name.replace("_", " ")}: ${count}`).join(", ");
  return h("span.sums", { title }, brief.split(" ").map((word) => h("span.sum", { "data-colour": SIGN_TONES[word[0]] ?? "quiet" }, word)));
}

// Lines of Terraform, coloured by their signs.
function signedLines(lines) {
  if (!lines.length) return null;
  const shown = lines.slice(0, MOST_PLAN_LINES).map((line) => h("span", { "data-colour": SIGN_TONES[line.trimStart().split(" ")[0]] ?? null }, line + "\n"));
  return h("pre.plan", shown, lines.length > shown.length ? muted(`… ${lines.length - shown.length} more lines`) : null);
}

// What a check for drift has found says nothing about a stack that was applied since.
const driftState = (drift) => drift.outdated ? "outdated" : drift.state.replace("_", " ");
const driftChip = (drift) => chip(driftState(drift), drift.outdated ? "quiet" : findTone(drift.state));

const lockHolder = ({ process }) => process.host === "github" ? "GitHub Actions"
  : h("span", `${process.pid} on ${process.host} `, chip(process.life, { alive: "good", gone: "warn" }[process.life]));

function lockRows(locks) {
  const unlock = (lock) => action("Unlock", "unlock", { repo: lock.repo, stack_key: lock.stack, reason: "on the page" }, `Release the lock of ${lock.stack} in ${lock.repo}?`);
  return table(["Stack", "Held by", "Since", "Run", "Process", "Reason", ...(me.login ? [""] : [])], locks.map((lock) => [
    stackLink(lock.stack), h("span", lock.who, " ", pullLink(lock.repo, lock.pr)), when(lock.taken), runLink(lock.run, lock.stack), lockHolder(lock), lock.reason || "–",
    ...(me.login ? [unlock(lock)] : [])]));
}

const driftRows = (rows) => table(["Stack", "State", "Difference", "Since", "Checked"], rows.map((one) => [
  stackLink(one.stack), driftChip(one),
  h("span", briefResult(one), one.changes.slice(0, 3).map((line) => h("small", h("code", line))), one.changes.length > 3 ? h("small", `and ${one.changes.length - 3} more`) : null),
  when(one.since), when(one.at)]));

const stackRows = (stacks) => table(["Stack", "Environment", "Wave", "State file", "Last apply", "Drift", "Lock"], stacks.map((stack) => [
  stackLink(stack.key), stack.environment, stack.wave ?? "–", stack.state ? h("code", stack.state) : muted("not known"),
  stack.last_apply ? stateChip(stack.last_apply) : muted("–"), stack.drift ? driftChip(stack.drift) : muted("–"), stack.lock ? chip(stack.lock.who, "warn") : muted("–")]));

const moduleRows = (modules) => table(["Module", "Kind", "Pinned", "Newest", "Behind", "Used by"], modules.map((module) => [
  h("a", { href: link.module(module.key) }, module.key), module.kind, module.ref ? h("code", module.ref) : muted("–"),
  module.latest ? h("code", module.latest) : muted(module.kind === "local" ? "–" : (module.standing ?? "not_looked_up").replaceAll("_", " ")),
  module.behind ? chip(plural(module.behind, "release"), "warn") : module.standing === "current" ? chip("newest", "good") : muted("–"),
  plural(module.stacks, "stack") + (module.modules ? ", " + plural(module.modules, "module") : "")]));

const auditRows = (entries) => table(["When", "Who", "What", "Stack", "Run", "Reason"], entries.map((entry) => [
  when(entry.at), entry.who, chip(entry.action, { unlock: "warn", hook_failed: "bad", destroy: "bad", apply: "accent" }[entry.action]),
  entry.stack ? stackLink(entry.stack) : "", entry.run ? runLink(entry.run, entry.stack) : "", entry.reason]));

const stacksView = listView({
  title: "Stacks", path: () => repoPath() + "/stacks", key: "stacks", filters: { q: searcher("Filter stacks") }, buildRows: stackRows, none: ["No stack matches."],
});

const locksView = listView({
  title: "Locks", path: () => "locks", key: "locks", buildRows: lockRows, none: ["No stack is locked."],
  hint: () => me.login ? null : h("p.hint", message(
    "This page is read-only. If the process of a lock no longer exists, continue its run with `suil infra resume` or release the lock with `suil infra unlock KEY --reason TEXT`.")),
});

const driftView = listView({
  title: "Drift", path: () => "drift", key: "drift", filters: { state: selector("State", ["drifted", "clean", "failed", "no_state", "partial"], (state) => state.replace("_", " ")) },
  buildRows: driftRows, none: ["No drift check matches, or none was run yet.", "suil infra drift --all"],
});

const modulesView = listView({
  title: "Modules", path: () => "modules", key: "modules", filters: { q: searcher("Filter modules"), kind: selector("Kind", ["local", "git", "registry"]) },
  buildRows: moduleRows, none: ["No module matches."],
});

const auditView = listView({ title: "Audit", path: () => "audit", key: "audit", buildRows: auditRows, none: ["The audit is empty."] });

const moduleView = {
  async load(id) {
    const { value, text } = await api(scoped("modules/" + part(id)));
    return { text, title: value.key, build: () => modulePage(value) };
  },
};

const modulePage = (module) => [
  head(copied(module.key, "key"), h("span.note", module.kind + " module"), h("span.space"), h("a.main.quiet", { href: place("graph", { select: "module:" + module.key }) }, "On the graph")),
  h("dl", fact("source", module.source), fact("folder", module.kind === "local" ? module.path : null), fact("pinned", module.ref), fact("newest", module.latest),
    fact("behind", module.behind ? plural(module.behind, "release") : null)),
  section("Used by", module.used_by.length, module.used_by.length
    ? table(["Who", "As", "Where"], module.used_by.map((edge) => [vertexLink(edge.from), h("code", edge.meta.source ?? ""), edgePlace(edge)])) : nothing("Nobody uses it.")),
  module.uses.length ? section("Uses", module.uses.length, table(["Module", "Where"], module.uses.map((edge) => [vertexLink(edge.to), edgePlace(edge)]))) : null,
];

const stackView = {
  async load(key) {
    const { value, text } = await api(scoped("stacks/" + part(key)));
    return { text, title: value.key, build: () => stackPage(value) };
  },
};

function stackPage(stack) {
  const { drift, lock, seen } = stack, state = stack.state ?? seen?.state;
  const failed = stack.last.apply?.error ? stack.last.apply : null, hasDrift = drift && !drift.outdated && drift.state !== "clean";
  const modules = stack.depends_on.filter((edge) => edge.type === "uses_module");

  return [
    head(copied(stack.key, "key"), stack.environment ? h("span.note", stack.environment) : null, failed ? stateChip("failed") : stack.last_apply && stack.last_apply !== "complete" ? stateChip(stack.last_apply) : null, lock ? stateChip("locked") : null, hasDrift ? driftChip(drift) : null,
      h("span.space"), h("a.main.quiet", { href: place("graph", { select: "stack:" + stack.key }) }, "On the graph")),
    seen?.removed_at ? h("div.problem", h("b", "It was removed from the tree"), " ", when(seen.removed_at), ". Its state may still exist.",
      command("suil infra destroy --removed --stacks " + stack.key)) : null,
    lock ? h("div.problem", { "data-colour": "warn" }, h("b", `Locked by ${lock.who}`), " ", when(lock.taken), lock.reason ? ": " + lock.reason : "", " in run ", runLink(lock.run, stack.key),
      lock.process.life === "gone" ? command(`suil infra unlock ${stack.key} --reason TEXT`) : null) : null,
    failed ? h("div.problem", h("b", "Its last apply failed"), " ", when(failed.ended), " in run ", runLink(failed.run, stack.key), h("p", failed.brief)) : null,
    hasDrift ? driftBox(drift) : null,
    stack.warnings.map((one) => h("p.warning", one.message, one.at ? h("span.at", `${one.at.file}:${one.at.line}`) : null)),
    h("div.tiles", ["plan", "apply", "destroy"].map((phase) => lastPhaseTile(stack, phase)),
      tile("Drift", drift ? driftState(drift) : "never checked", drift ? when(drift.at) : null, null, hasDrift ? findTone(drift.state) : null), tile("Wave", stack.wave, "of the whole graph")),
    h("dl", fact("state", state ? copied(state, "state") : null), fact("folder", stack.layer ?? stack.path), fact("instance", stack.instance), fact("workspace", stack.workspace),
      fact("backend", stack.backend?.type ?? seen?.backend), fact("tool", stack.tool ? `${stack.tool} ${stack.tool_version}`.trim() : null),
      fact("var files", stack.config?.var_files?.join(", ")), fact("watches", stack.watch_paths?.join(", ")), fact("first seen", seen ? when(seen.first_seen) : null)),
    edgeSection("Depends on", stack.depends_on.filter((edge) => !modules.includes(edge)), "to", "Nothing: it is in the first wave."),
    edgeSection("Depended on by", stack.depended_on_by, "from", "Nothing depends on it."),
    modules.length ? edgeSection("Modules", modules, "to") : null,
    section("Runs", null, stack.runs.length ? runRows(stack.runs, stack.key) : nothing("No run yet.")),
    stack.drift_history.length ? section("Drift checks", null, driftRows(stack.drift_history)) : null,
  ];
}

const driftBox = (drift) => h("div.problem", { "data-colour": drift.state === "drifted" ? "bad" : "warn" },
  h("b", drift.state === "drifted" ? "Drifted" : "The check for drift has no result"), ", first seen ", when(drift.since),
  drift.error ? h("pre.error", drift.error.trim()) : signedLines(drift.changes) ?? h("p", briefResult(drift)));

function lastPhaseTile(stack, phase) {
  const last = stack.last[phase];
  if (!last) return phase === "destroy" ? null : tile("Last " + phase, "never");
  const result = last.error ? "failed" : last.brief === "none" ? "no changes" : last.brief;
  return tile("Last " + phase, result, when(last.ended), link.run(last.run, stack.key), last.error ? "bad" : null);
}

function edgeSection(title, edges, otherEnd, none) {
  const describe = (edge) => h("span", h("i", { class: "line " + (edge.type === "uses_module" ? "dotted" : edge.inferred ? "dashed" : "plain") }), edge.type + (edge.inferred ? " (inferred)" : ""));
  return section(title, edges.length, edges.length ? table(["What", "How", "Where"], edges.map((edge) => [vertexLink(edge[otherEnd]), describe(edge), edgePlace(edge)])) : h("p.muted", none));
}

const graphPageView = {
  title: "Graph",
  fillsWindow: true,
  async load() {
    const { value, text } = await api(repoPath() + "/graph" + query(readFilters("run", "ref")));
    return { text, build: () => graphPage(value) };
  },
};

function graphPage(graph) {
  const byStack = (rows) => new Map(rows.map((one) => [one.stack, one]));
  const view = graphView(graph, {
    run: graph.run ? byStack(graph.run.stacks) : null, locks: byStack(graph.locks), drift: byStack(graph.drift.filter((one) => !one.outdated)), link: link.stack, nodeLink: link.node,
    look: parseLook(readAddress().asked), changed: writeToAddress, frame: current.graphView?.frame(),
  });

  current.graphView?.close();
  current.graphView = view;
  window.suil = { view, graph };
  return h("div.whole", graphBanner(graph), view.element);
}

function graphBanner({ run, sha, cycles }) {
  const { ref } = readFilters("ref");
  const revision = ref ? h("span", "at ", h("code", { title: sha }, ref.slice(0, 40)), " ", h("a", { href: place("graph", { run: run?.id }) }, "Back to the present"))
    : run?.commit ? h("a", { href: place("graph", { run: run.id, ref: run.commit }) }, "The tree at that time") : null;

  if (run) {
    const counts = Object.fromEntries(Object.entries(Object.groupBy(run.stacks, (one) => one.state)).map(([state, stacks]) => [state, stacks.length]));
    return h("div.banner", h("span", run.mode, " ", runLink(run.id)), stateChip(run.result), stateStrip(counts, "no stacks"), h("span.space"), revision, h("a", { href: place("graph") }, "Leave the run"));
  }
  if (ref) return h("div.banner", revision);
  return cycles.length ? h("div.banner.bad", "Cycle: " + cycles.map((cycle) => cycle.join(" → ")).join("; ")) : null;
}
