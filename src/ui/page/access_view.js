// Who may do what in a repository of a GitHub server, and the keys of programs for it.

const accessView = {
  title: "Access",
  async load() {
    const rules = await api(repoPath() + "/access");
    const keys = rules.value.permission === "admin" ? await api("keys") : { value: { keys: [] }, text: "" };
    const ownKeys = keys.value.keys.filter((key) => key.repos.some((name) => name.toLowerCase() === rules.value.repo.toLowerCase()));
    return { text: rules.text + keys.text + current.madeKey, build: () => accessPage(rules.value, ownKeys) };
  },
};

function accessPage({ repo: name, rules, environments, permission }, keys) {
  const conditions = [rules.require_approvals ? plural(rules.require_approvals, "approval") : null, rules.require_codeowner_review ? "approval by an owner of the code" : null,
    rules.four_eyes ? "not by the author" : null, rules.require_current ? "no newer changes in the base branch" : null].filter(Boolean).join(", ");
  const pushers = "everyone who may push";
  const apply = Object.entries(environments).map(([environment, one]) => [h("span", "Apply in ", h("b", environment), h("small", plural(one.stacks, "stack"))),
    one.teams.length ? "members of " + one.teams.join(", ") : pushers, rules.mode === "on_merge" ? "by merging the pull request" : conditions || "none"]);

  return [
    head("Access"),
    table(["What", "Who", "Conditions"], [["See plans and runs", "everyone to whom GitHub shows the repository", "none"], ["Plan, cancel, unlock", pushers, "none"], ...apply]),
    permission === "admin" ? keySection(name, keys) : null,
  ];
}

function keySection(repoName, keys) {
  const field = h("input", { "aria-label": "Name of the key", placeholder: "Name of the key", required: true, maxlength: 100 });
  const scope = h("select", { "aria-label": "Scope" }, ["read", "plan", "apply", "unlock"].map((word) => h("option", word)));
  const shown = current;
  const create = async (event) => {
    event.preventDefault();
    const made = await act(event.target.querySelector("button"), "keys", { name: field.value, scopes: [scope.value], repos: [repoName] });
    if (!made) return;
    // It is shown until the user leaves the view.
    shown.madeKey = made.key;
    refresh();
  };

  const describe = (key) => [key.name, h("code", key.start + "…"), key.scopes.join(", "), when(key.created),
    action("Revoke", "keys/" + part(key.id), null, `Revoke ${key.name}? Programs that use it stop working.`, "DELETE")];
  return section("Keys for programs", null,
    shown.madeKey ? h("div.banner", h("span", "Copy the new key now, it is not shown again: "), copied(shown.madeKey, "key")) : null,
    keys.length ? table(["Name", "Begins with", "Scope", "Created", ""], keys.map(describe)) : nothing("There is no key for this repository."),
    h("form.bar", { onsubmit: create }, field, scope, h("button.main", "Create key")));
}
