// Plots a time series with uPlot, which index.html loads. A point may be the average of many samples, so a band
// shows their minimum and maximum.
import { h } from "../lib/dom.js";
import { moment } from "../lib/format.js";

const height = 200;

export function seriesPlot({ points, bounds }) {
  const box = h("div", { class: "plot", role: "img", "aria-label": `Plot of ${points.length} points` });
  const color = name => () => getComputedStyle(document.body).getPropertyValue(name);
  const axis = { stroke: color("--soft"), grid: { stroke: color("--line"), width: 1 }, ticks: { show: false } };
  const finite = value => (Number.isFinite(Number(value)) ? Number(value) : null);
  const column = (rows, index) => rows.map(row => finite(row[index]));
  const bound = { stroke: color("--soft"), width: 1, points: { show: false } };
  const plot = new uPlot(
    {
      width: 0,
      height,
      axes: [axis, { ...axis, size: 70 }],
      series: [
        { label: "at", value: (_, seconds) => (seconds === null ? "--" : moment(seconds * 1000)) },
        { label: "maximum", ...bound },
        { label: "minimum", ...bound },
        { label: "average", stroke: color("--group-0"), width: 1.5 },
      ],
      bands: [{ series: [1, 2], fill: color("--line") }],
    },
    [points.map(([ms]) => Number(ms) / 1000), column(bounds, 1), column(bounds, 0), column(points, 1)],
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
