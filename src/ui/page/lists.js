// Lists with filters. The address has the filters, and the number of rows that were asked for.

const PAGE_ROWS = 50, MOST_ROWS_PER_REQUEST = 500;

// Reads as many pages of a list as the address asks for. Returns the last answer with all items under `key`.
async function loadPages(path, key, filters) {
  const wanted = Math.max(PAGE_ROWS, Number.parseInt(readFilters("rows").rows) || 0);
  const items = [];
  let answer = null, text = "";
  do {
    const limit = Math.min(MOST_ROWS_PER_REQUEST, wanted - items.length);
    answer = await api(scoped(path, { ...filters, limit, cursor: answer?.value.next }));
    items.push(...answer.value[key]);
    text += answer.text;
  } while (answer.value.next && items.length < wanted);
  return { value: { ...answer.value, [key]: items }, text };
}

function moreButton({ next, total }, shown) {
  if (!next) return null;
  return h("p.next", h("button.main.quiet", { type: "button", onclick: () => choose({ rows: shown + PAGE_ROWS }) }, "Show more"),
    total ? muted(`${shown} of ${total.toLocaleString("en")}`) : null);
}

// `filters` has a control for each parameter of the list, and `none` is the text and the command for an empty list.
function listView({ title, path, key, filters = {}, buildRows, buildNotice, none, hint }) {
  return {
    title,
    frame: () => [head(title, h("span.space"), Object.entries(filters).map(([name, build]) => build(name))), hint?.()],
    async load() {
      const { value, text } = await loadPages(path(), key, readFilters(...Object.keys(filters)));
      const items = value[key];
      const build = () => [buildNotice?.(value), items.length ? buildRows(items) : nothing(...none), moreButton(value, items.length)];
      return { text, build, isPending: value.looked_up === null };
    },
  };
}

const selector = (label, values, nameValue = (value) => value) => (name) =>
  h("select", { "aria-label": label, onchange: (event) => choose({ [name]: event.target.value, rows: null }) }, h("option", { value: "" }, label + ": all"),
    values.map((value) => h("option", { value, selected: value === readFilters(name)[name] }, nameValue(value))));

const searcher = (label) => (name) => {
  let timer = 0;
  const search = () => input.isConnected && choose({ [name]: input.value, rows: null });
  const input = h("input", { type: "search", placeholder: label, "aria-label": label, value: readFilters(name)[name], oninput: () => { clearTimeout(timer); timer = setTimeout(search, 200); } });
  return input;
};
