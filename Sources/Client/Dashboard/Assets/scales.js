// The arithmetic of a chart's axes. Times are in milliseconds.

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
const timeSteps = [
  ...[1, 2, 5, 15, 30].map((count) => count * minute),
  ...[1, 3, 6, 12].map((count) => count * hour),
  ...[1, 2, 7].map((count) => count * day),
];

/**
 * Round values from 0 up to at least the peak: two to five of them.
 * @param {number} peak
 * @param {number} base 1024 for bytes, so that the labels are round in their unit
 * @returns {number[]}
 */
export function valueTicks(peak, base = 1000) {
  if (!(peak > 0)) return [0, 1];
  const unit = base ** Math.max(0, Math.floor(Math.log(peak) / Math.log(base)));
  const power = 10 ** Math.floor(Math.log10(peak / unit / 4));
  const step = unit * power * [1, 2, 5, 10].find((factor) => factor * power * unit * 4 >= peak);
  return Array.from({ length: Math.ceil(peak / step) + 1 }, (_, index) => index * step);
}

/**
 * Round local times within a span.
 * @param {number} start
 * @param {number} end
 * @param {number} most
 * @returns {{ step: number, times: number[] }}
 */
export function timeTicks(start, end, most = 4) {
  const step = timeSteps.find((length) => (end - start) / length <= most + 0.5) ?? timeSteps.at(-1);
  const times = [];
  // The calendar does the adding, so that a change of daylight saving time moves no label.
  const time = new Date(start);
  time.setHours(0, 0, 0, 0);
  for (let minutes = 0; ; minutes += step / minute) {
    const tick = new Date(time).setMinutes(minutes);
    if (tick > end) return { step, times };
    if (tick >= start) times.push(tick);
  }
}

/**
 * The point that a pointer at this time means. A finger covers several, so the highest within the reach wins.
 * @template {{ from: number, to: number, peak: number }} Point
 * @param {Point[]} points
 * @param {number} time
 * @param {number} reach
 * @returns {Point | undefined} nothing in a gap
 */
export function pointAt(points, time, reach) {
  const distance = ({ from, to }) => Math.max(from - time, time - to, 0);
  return points
    .filter((point) => distance(point) <= reach)
    .sort((one, other) => other.peak - one.peak || distance(one) - distance(other))[0];
}

/**
 * Splits points where more than a minute was not recorded.
 * @template {{ from: number, to: number }} Point
 * @param {Point[]} points
 * @returns {Point[][]}
 */
export function unbrokenRuns(points) {
  const runs = [];
  for (const point of points) {
    if (!runs.length || point.from - runs.at(-1).at(-1).to > minute) runs.push([]);
    runs.at(-1).push(point);
  }
  return runs;
}
