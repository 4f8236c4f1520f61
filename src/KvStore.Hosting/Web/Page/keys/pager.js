import { button, h } from "../lib/dom.js";

/** Pages through results that have a cursor. Cursors only lead forward, so the earlier ones are remembered. */
export class Pager {
  #cursors = [null];
  #loading = new AbortController();

  /**
   * @param read Takes a cursor and a signal, and returns a page with the next `cursor`.
   * @param show Takes that page, and the buttons that turn it.
   * @param fail Takes the error of a read.
   */
  constructor(read, show, fail) {
    Object.assign(this, { read, show, fail });
  }

  stop() {
    this.#loading.abort();
  }

  /** Goes back to the first page. */
  restart() {
    this.#cursors = [null];
    return this.reload();
  }

  /** Reads the current page again. `focus` names the button that had the focus. */
  async reload(focus) {
    this.stop();
    const { signal } = (this.#loading = new AbortController());
    try {
      const page = await this.read(this.#cursors.at(-1), signal);
      if (signal.aborted) return;
      const buttons = this.#buttons(page.cursor);
      this.show(page, buttons);
      const enabled = [...(buttons?.querySelectorAll("button:enabled") ?? [])];
      if (focus) (enabled.find(candidate => candidate.textContent === focus) ?? enabled[0])?.focus();
    } catch (error) {
      if (!signal.aborted) this.fail(error);
    }
  }

  #buttons(next) {
    const cursors = this.#cursors;
    const turn = (text, to, isPossible) =>
      Object.assign(
        button(text, () => {
          this.#cursors = to;
          this.reload(text);
        }),
        { disabled: !isPossible },
      );
    return cursors.length === 1 && next === null
      ? null
      : h(
          "div",
          { class: "buttons spread" },
          turn("Previous", cursors.slice(0, -1), cursors.length > 1),
          h("span", { class: "soft" }, `Page ${cursors.length}`),
          turn("Next", [...cursors, next], next !== null),
        );
  }
}
