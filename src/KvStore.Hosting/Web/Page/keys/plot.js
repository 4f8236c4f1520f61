// Plots pairs of a time and a number with uPlot, which index.html loads.
import { h } from "../lib/dom.js";

const height = 200;

export function seriesPlot(points) {
  const box = h("div", { class: "plot", role: "img", "aria-label": `Plot of ${points.length} points` });
  const color = name => () => getComputedStyle(document.body).getPropertyValue(name);
  const axis = { stroke: color("--soft"), grid: { stroke: color("--line"), width: 1 }, ticks: { show: false } };
  const finite = value => (Number.isFinite(Number(value)) ? Number(value) : null);
  const plot = new uPlot(
    {
      width: 0,
      height,
      axes: [axis, { ...axis, size: 70 }],
      series: [{ label: "at" }, { label: "value", stroke: color("--group-0"), width: 1.5 }],
    },
    [points.map(([ms]) => Number(ms) / 1000), points.map(([, value]) => finite(value))],
    box,
  );
  // A box that leaves the page is resized to nothing.
  const resizer = new ResizeObserver(() => {
    if (box.isConnected) return plot.setSize({ width: box.clientWidth, height });
    resizer.disconnect();
    plot.destroy();
  });
  resizer.observe(box);
  return box;
}
