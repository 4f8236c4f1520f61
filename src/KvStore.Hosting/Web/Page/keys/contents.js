// What a module's value holds: a table, or for a sketch that cannot list its items, a question about one.
import { fromName } from "../lib/bytes.js";
import { field, fill, form, h, submit, table } from "../lib/dom.js";
import { write } from "./write.js";

export function contents({ title, columns, rows }, type) {
  const cells = rows.map(row => row.map((value, column) => type.text(columns[column], value).slice(0, 1000)));
  return rows.length > 0 && h("div", {}, h("h3", {}, title), table(title, columns, cells));
}

export function lookUpForm(place, [command, label]) {
  const item = h("input", { class: "mono", autocapitalize: "off", spellcheck: "false" });
  const answer = h("p", { role: "status" });
  const ask = async () => {
    fill(answer);
    fill(answer, `${label}: ${Number(await write(place, [[command, fromName(item.value)]]))}`);
  };
  return form(ask, field("Item to look up", item), submit("Look up"), answer);
}
