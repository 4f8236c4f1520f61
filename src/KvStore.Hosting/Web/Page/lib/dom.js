// Builds elements. Strings only ever become text nodes or attribute values, never markup.

/** Creates an element. `onclick` and the like are listeners; false, null and undefined are left out. */
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (name === "style")
      Object.entries(value).forEach(([property, setting]) => element.style.setProperty(property, setting));
    else if (isPresent(value)) element.setAttribute(name, value === true ? "" : value);
  }
  return fill(element, ...children);
}

/** Replaces an element's children, which may be nested in arrays. */
export function fill(element, ...children) {
  element.replaceChildren(...children.flat(Infinity).filter(isPresent));
  return element;
}

/** Like `fill`, for periodic updates: unchanged nodes stay, so that focus and selected text survive. */
export function update(element, ...children) {
  patch(element, fill(document.createDocumentFragment(), ...children));
}

/** Changes text only if it differs, because a screen reader announces every change of a live region. */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** A button's `label` replaces its text for screen readers, where several have the same text. */
export const button = (text, onclick, kind = "", label = undefined) =>
  h("button", { type: "button", class: kind, "aria-label": label, onclick }, text);

export const submit = (text, kind = "primary") => h("button", { type: "submit", class: kind }, text);

export const field = (label, control) => h("label", { class: "field" }, h("span", {}, label), control);

/** Options are values, or pairs of value and text. */
export function select(options, selected, attributes = {}) {
  const pairs = options.map(option => (Array.isArray(option) ? option : [option, option]));
  return h(
    "select",
    attributes,
    pairs.map(([value, text]) => h("option", { value, selected: `${value}` === `${selected}` }, text)),
  );
}

/** The number of a database. A node may have up to 1,024, which are too many for a list. */
export function databaseInput(value) {
  const input = h("input", { type: "number", min: 0, max: 1023, value: value ?? 0 });
  input.addEventListener("change", () => (input.value ||= "0"));
  return input;
}

export const problem = error => h("p", { class: "problem", role: "alert" }, error.message);

export const empty = text => h("p", { class: "soft" }, text);

export const state = (text, look) => h("span", { class: `state ${look}` }, text);

export const panel = (title, ...children) =>
  h("section", { class: "panel", "aria-label": title }, h("h2", {}, title), children);

/** A large number in a list of class `figures`. */
export const figure = (title, value, note) =>
  h(
    "div",
    { class: "panel" },
    h("dt", {}, title),
    h("dd", { class: "value" }, value),
    h("dd", { class: "soft" }, note),
  );

/** A form that runs `action` once at a time, and shows the error that it throws. */
export function form(action, ...children) {
  const outcome = h("div", { class: "outcome" });
  const element = h(
    "form",
    {
      onsubmit: async event => {
        event.preventDefault();
        if (element.ariaBusy) return;
        element.ariaBusy = "true";
        fill(outcome);
        try {
          await action();
        } catch (error) {
          fill(outcome, problem(error));
        }
        element.ariaBusy = null;
      },
    },
    children,
    outcome,
  );
  return element;
}

/** A column whose title starts with `#` holds numbers. A wide table scrolls by itself, also by keyboard. */
export function table(label, columns, rows) {
  const kind = column => columns[column].startsWith("#") && "number";
  const titles = columns.map((title, column) =>
    h(
      "th",
      { scope: "col", class: kind(column) },
      title === "" ? h("span", { class: "unseen" }, "Actions") : title.replace("#", ""),
    ),
  );
  return h(
    "div",
    { class: "scroll", role: "group", "aria-label": label, tabindex: 0 },
    h(
      "table",
      {},
      h("thead", {}, h("tr", {}, titles)),
      h(
        "tbody",
        {},
        rows.map(cells =>
          h(
            "tr",
            {},
            cells.map((cell, i) => h("td", { class: kind(i) }, cell)),
          ),
        ),
      ),
    ),
  );
}

/** Saves a blob as a download. */
export function save(blob, name) {
  const url = URL.createObjectURL(blob);
  h("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}

function isPresent(value) {
  return value !== false && value !== null && value !== undefined;
}

// A button is kept only if its label is unchanged, so the label must name whatever its listener acts on.
function patch(current, wanted) {
  const [old, fresh] = [[...current.childNodes], [...wanted.childNodes]];
  old.slice(fresh.length).forEach(node => node.remove());
  fresh.forEach((node, index) => {
    const counterpart = old[index];
    if (!counterpart) current.append(node);
    else if (counterpart.isEqualNode(node)) return;
    else if (
      node instanceof Element &&
      node.tagName !== "BUTTON" &&
      counterpart.cloneNode().isEqualNode(node.cloneNode())
    )
      patch(counterpart, node);
    else counterpart.replaceWith(node);
  });
}
