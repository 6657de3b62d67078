// The views of runs over stacks.

const runDuration = (run) => run.result === "unfinished" ? "" : took(run.started, run.ended);

// With `stack`, each link selects that stack in its run.
const runRows = (runs, stack) => table(["Run", "What", "State", "Stacks", "By", "Started", "Took"], runs.map((run) => [
  runLink(run.id, stack), run.mode, stateChip(run.result), stateStrip(run.stacks, "no stacks"), h("span", run.who, run.reason ? h("small", run.reason) : null),
  when(run.started), runDuration(run)]));

const runsView = listView({
  title: "Stack runs", path: () => "runs", key: "runs", buildRows: runRows, none: ["No run matches.", "suil infra plan --all"],
  filters: { mode: selector("Mode", ["plan", "apply", "destroy", "drift"]), state: selector("State", ["planning", "planned", "applying", "applied", "failed", "superseded"]) },
});

const runView = {
  async load(id) {
    const { value: run, text } = await api("runs/" + part(id));
    const selected = run.stacks.find((one) => one.stack === readFilters("stack").stack);
    const readText = ({ phase }) => tryApi(`runs/${part(id)}/stacks/${part(selected.stack)}/plan` + query({ phase }));
    const texts = await Promise.all(selected?.phases.map(readText) ?? []);

    return { text: [text, selected?.stack, ...texts.map((one) => one.text)].join(), repo: run.repo, title: run.mode + " " + shortId(id), build: () => runPage(run, selected, texts) };
  },
};

function runPage(run, selected, texts) {
  const waves = [...Map.groupBy(run.stacks, (stack) => stack.wave)].sort(([one], [other]) => one - other);
  const { process } = run;

  return [
    head([run.mode, " ", h("span.id", shortId(run.id))], stateChip(run.result), h("span.space"), me.login && run.pr ? runActions(run) : null,
      h("a.main.quiet", { href: place("graph", { run: run.id }) }, "On the graph")),
    row(fact("run", copied(run.id, "id")), fact("repository", repo), fact("pull request", pullLink(run.repo, run.pr)), fact("by", run.who), fact("started by", run.trigger),
      fact("started", when(run.started)), fact("took", runDuration(run)), fact("commit", run.commit ? h("code", { title: run.commit }, run.commit.slice(0, 10)) : null),
      fact("reason", run.reason), fact("process", run.ended || process.host === "github" ? null : `${process.pid} on ${process.host} (${process.life})`),
      fact("followed by", run.successor ? runLink(run.successor) : null)),
    h("p.tally", stateStrip(run.counts, "no stacks")),
    run.next_command ? h("div.problem",
      h("b", run.result === "failed" ? `This run failed. After you have repaired the cause, ${run.pr ? "comment" : "run"}:` : "Its process no longer exists."), command(run.next_command)) : null,
    run.incidents.map(incidentBox),
    h("div.waves", waves.map(([wave, stacks]) => h("section.wave", h("h3", "wave ", wave, h("span.count", stacks.length)), stacks.map((stack) => stackCard(stack, stack === selected))))),
    selected ? stackDrawer(selected, texts) : null,
  ];
}

function incidentBox({ action: kind, who, at, stack, reason }) {
  if (kind === "resume") return h("div.problem", { "data-colour": "warn" }, h("b", "Resumed"), ` by ${who} `, when(at), " with ", stackLink(stack), ": ", reason);
  const [what, ...output] = reason.split("\n");
  return problemBox({ what, notes: output.length ? [output.join("\n") + "\n"] : [] });
}

function stackCard(stack, isSelected) {
  const last = stack.phases.at(-1);
  const open = async () => {
    await choose({ stack: stack.stack });
    document.querySelector(".drawer.open")?.focus();
  };

  return h("button.card", { type: "button", "data-key": stack.stack, "data-colour": findTone(stack.result), "aria-expanded": String(isSelected), onclick: open },
    h("span.name", nameOf(stack.stack), h("small", folderOf(stack.stack))),
    h("span.foot", stateChip(stack.state === "planned" && last?.unknown?.length ? "provisional" : stack.result), last?.partial?.length ? stateChip("partial") : null,
      last && !last.error ? briefResult(last) : null, stack.checks.some((check) => check.state === "fail") ? chip("check failed", "bad") : null),
    last?.error ? briefResult(last) : stack.blocked_by ? h("small.reason", "blocked by " + stack.blocked_by) : null);
}

function stackDrawer(stack, texts) {
  const close = () => {
    document.querySelector(".card[aria-expanded=true]")?.focus();
    choose({ stack: null });
  };
  const describeCheck = (check) => h("li", stateChip(check.state), " ", h("b", check.name), " ", check.summary,
    check.details ? disclosure(`check ${stack.stack} ${check.name}`, "details", () => h("pre", check.details)) : null);
  const describeText = ({ value, error }) => value
    ? h("section", h("h3", (value.phase === "plan" ? "Text of the " : "Log of the ") + value.phase), signedLines(value.text.split("\n")))
    : error.status === 404 ? null : failure(error);

  return h("aside.drawer.fixed.open", { "aria-label": "Details of a stack", "data-key": "drawer " + stack.stack, tabindex: -1, onkeydown: (event) => event.key === "Escape" && close() },
    h("button.close", { type: "button", "aria-label": "Close", title: "Close (Esc)", onclick: close }, "×"),
    h("p.kind", "wave ", stack.wave, stack.environment ? [" in ", h("b", stack.environment)] : null), h("h2", stackLink(stack.stack)),
    h("p", stateChip(stack.result), " ", stack.result === "unfinished" ? null : muted(took(stack.started, stack.ended))),
    stack.log ? h("p", h("a", { href: stack.log, rel: "noreferrer" }, "Log of the job")) : null,
    stack.blocked_by ? h("p.warning", "Blocked by ", stackLink(stack.blocked_by)) : null,
    stack.phases.toReversed().map(phaseSection),
    stack.checks.length ? h("section", h("h3", "Checks"), h("ul.plain", stack.checks.map(describeCheck))) : null,
    h("section", h("h3", "Why"), stack.reasons.length ? h("ul.plain", stack.reasons.map((reason) => h("li", chip(reason, "accent"), " ", REASONS[reason] ?? ""))) : h("p.muted", "not recorded"),
      stack.via.length ? [h("h4", "via"), h("ul.plain", stack.via.map((key) => h("li", h("code", key))))] : null),
    texts.map(describeText));
}

const phaseSection = (phase) => h("section", h("h3", phase.phase, " ", muted(took(phase.started, phase.ended))),
  phase.error ? h("pre.error", phase.error.trim()) : [h("p", briefResult(phase)), signedLines(phase.changes)],
  phase.unknown?.length ? h("p.warning", "Provisional, not known yet: ", phase.unknown.join(", ")) : null,
  phase.partial?.length ? h("p.warning", "Partial: ", phase.partial.join(", ")) : null,
  phase.digest ? h("p.muted", "plan file ", h("code", phase.digest.slice(0, 12))) : null);

// Each does what the comment in the pull request would do, and the server applies the same rules.
function runActions(run) {
  const path = "runs/" + part(run.id) + "/", isActive = ["pending", "planning", "applying"].includes(run.state);
  return [
    isActive ? action("Cancel", path + "cancel", null, "Cancel what has not begun?") : action("Plan again", path + "rerun"),
    run.mode === "plan" && run.state === "planned" ? action("Apply", path + "apply", null, `Apply the plans of ${run.repo}#${run.pr}?`) : null,
    run.mode === "apply" && run.state === "failed" ? action("Resume", path + "resume", null, `Apply what is left of ${run.repo}#${run.pr}?`) : null,
  ];
}
