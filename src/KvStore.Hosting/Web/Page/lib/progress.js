import { button, h, setText } from "./dom.js";

/** The progress of a task that the user may stop. Its `signal` aborts then, and also with `parent`. */
export function stoppableProgress(parent) {
  const stopped = new AbortController();
  const stop = () => stopped.abort();
  const bar = h("progress", { "aria-label": "Progress" });
  const text = h("span", { class: "soft" }, "Starting");
  return {
    element: h("div", { class: "task" }, bar, button("Stop", stop), text),
    signal: AbortSignal.any([parent, stopped.signal]),
    stop,
    /** Without a `total`, the bar only shows that something happens. */
    report(activity, done, total) {
      setText(text, activity);
      if (total > 0) bar.value = Math.min(1, done / total);
    },
  };
}
