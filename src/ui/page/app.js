// The frame of the page of `suil serve`: it shows the view that the address names, and keeps it up to date.
//
// A view has `load(argument)`, which returns `text` and `build()`. It is built again only if that text has changed.

// The time between two updates, and the time after which a missing answer is reported.
const UPDATE_INTERVAL = 5000, ANSWER_PATIENCE = 5000;

// By the first word of the address: the label of the tab, its view, and the view of one item.
const TABS = {
  "": { label: "Overview", view: overviewView },
  nodes: { label: "Nodes", view: nodesView, itemView: nodeView, needs: "nodes" },
  "node-runs": { label: "Node runs", view: nodeRunsView, itemView: nodeRunView, needs: "nodes" },
  graph: { label: "Graph", view: graphPageView, needs: "stacks" },
  stacks: { label: "Stacks", view: stacksView, itemView: stackView, needs: "stacks" },
  runs: { label: "Stack runs", view: runsView, itemView: runView, needs: "stacks" },
  locks: { label: "Locks", view: locksView, needs: "stacks" },
  drift: { label: "Drift", view: driftView, needs: "stacks" },
  modules: { label: "Modules", view: modulesView, itemView: moduleView, needs: "stacks" },
  audit: { label: "Audit", view: auditView, needs: "stacks" },
  access: { label: "Access", view: accessView, needs: "github" },
};

const missingView = { title: "Not found", load: async () => ({ text: "", build: () => nothing("This page does not exist.") }) };

// The view that is shown, with all that it remembers until the user leaves it.
let current = null;

const main = h("main.view", { tabindex: -1 });
const announcer = h("p.offscreen", { "aria-live": "polite" });
const tabs = h("nav.tabs", { "aria-label": "Pages" }, Object.entries(TABS).map(([name, { label, needs }]) => h("a", { href: "#/" + name, "data-tab": name, hidden: Boolean(needs) }, label)));
const lostBanner = h("div.lost", { hidden: true, role: "status" }, "The server does not answer; this page may be outdated.");
const logOut = h("form", { method: "post", action: "/logout" }, h("button.link", "Log out"));
const repoChoice = h("select", { "aria-label": "Repository", hidden: true, onchange: () => { location.hash = place(current.tab, { repo: repoChoice.value }); } });
const topBar = h("header.top", h("a.brand", { href: "#/" }, "suil"), tabs, h("span.space"), repoChoice, logOut);

function chooseRepo(name) {
  if (!me.github || !name) return;
  repoChoice.value = repo = findRepo(name) ?? name;
  writeToAddress({ repo });
  for (const tab of topBar.querySelectorAll("a")) tab.href = place(tab.dataset.tab ?? "");
}

// The tabs depend on what the workspace has, which the overview tells.
let hasTabs = false;

function showTabs(overview) {
  hasTabs = true;
  const has = { nodes: overview.hosts, stacks: hasStacks(overview), github: me.github };
  for (const tab of tabs.children) tab.hidden = Boolean(TABS[tab.dataset.tab].needs && !has[TABS[tab.dataset.tab].needs]);
  tabs.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest", inline: "nearest" });
}

async function showView() {
  const { path: [tab = "", argument], asked } = readAddress();
  const view = TABS[tab]?.[argument ? "itemView" : "view"] ?? missingView;
  chooseRepo(asked.get("repo") || repo || me.repos?.[0]);

  const isFirst = !current;
  current?.graphView?.close();
  const shown = current = { tab, view, argument, text: null, opened: new Map(), requests: 0, body: h("div.body"), notice: h("div.notice") };

  for (const one of tabs.children) one.ariaCurrent = one.dataset.tab === tab ? "page" : null;
  tabs.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest", inline: "nearest" });
  main.classList.toggle("edge", Boolean(view.fillsWindow));
  fill(main, view.frame?.(), shown.notice, shown.body);
  main.scrollTop = 0;
  // The link that was followed may be gone now, and with it the focus.
  if (!isFirst && document.activeElement === document.body) main.focus();

  document.title = (view.title ?? argument) + " · suil";

  const loading = setTimeout(() => shown.text === null && fill(shown.body, h("p.empty", "Loading…")), 250);
  await refresh();
  clearTimeout(loading);
  if (shown !== current) return;

  announcer.textContent = document.title;
  main.querySelector(asked.has("node") ? ".cause" : ".explained")?.scrollIntoView({ block: "nearest" });
}

// Loads the view again. Only the answer to the newest request is used.
async function refresh() {
  const shown = current, request = ++shown.requests;
  const isNewest = () => shown === current && request === shown.requests;
  const patience = setTimeout(() => { if (isNewest()) lostBanner.hidden = false; }, ANSWER_PATIENCE);

  shown.isLoading = true;
  try {
    const loaded = await shown.view.load(shown.argument);
    if (isNewest()) await showAnswer(shown, loaded);
  } catch (error) {
    if (isNewest()) showFailure(shown, error);
  }
  clearTimeout(patience);
  if (!isNewest()) return;
  shown.isLoading = false;
  // If this fails, the next update tries again.
  if (!hasTabs) api("overview").then(({ value }) => showTabs(value), () => {});
}

async function showAnswer(shown, loaded) {
  lostBanner.hidden = true;
  shown.notice.replaceChildren();
  // The link in a comment names only the run.
  if (loaded.repo) chooseRepo(loaded.repo);
  if (loaded.overview) showTabs(loaded.overview);
  if (loaded.title) document.title = loaded.title + " · suil";

  // What the server looks up meanwhile is there in a moment.
  if (loaded.isPending && shown.requests <= 5) setTimeout(() => shown === current && refresh(), 1500);
  if (loaded.text === shown.text) return;
  shown.text = loaded.text;
  await replaceContent(shown.body, loaded.build());
}

// What the view had stays below the failure, unless its subject no longer exists.
function showFailure(shown, error) {
  const isRequestError = error instanceof RequestError;
  if (!isRequestError) console.error(error);
  lostBanner.hidden = !isRequestError || Boolean(error.status);
  if (!lostBanner.hidden && shown.text !== null) return;

  if (error.status === 404 || error.status === 400) shown.text = null;
  if (shown.text === null) shown.body.replaceChildren();
  const box = failure(error);
  if (box.textContent !== shown.notice.textContent) fill(shown.notice, box);
}

function update() {
  for (const time of main.querySelectorAll("time[datetime]")) if (time.dateTime) time.textContent = ago(time.dateTime);
  if (!document.hidden && !current.isLoading) refresh();
}

async function start() {
  document.getElementById("page").append(topBar, lostBanner, main, announcer);
  try {
    me = (await api("me")).value;
  } catch (error) {
    if (error.status === 401) return;
  }

  if (me.github) {
    repoChoice.append(...me.repos.map((name) => h("option", name)));
    repoChoice.hidden = me.repos.length < 2;
    if (me.login) logOut.action = "/auth/logout";
  }

  addEventListener("hashchange", showView);
  showView();
  setInterval(update, UPDATE_INTERVAL);
  document.addEventListener("visibilitychange", update);
}

start();
