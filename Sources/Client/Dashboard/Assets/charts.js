// CPU and memory over the time that the page has been open.
import { h } from './dom.js';
import { state } from './state.js';
import { bytes, clock, percent } from './widgets.js';

const [width, height] = [600, 120];

function chart(title, points, format, { least, limit }) {
  const peak = Math.max(0, ...points.map((point) => point.value));
  const top = Math.max(least, limit ?? 0, peak * 1.15);
  const end = points.at(-1)?.at ?? Date.now();
  const span = Math.max(60000, end - (points[0]?.at ?? end));
  const x = (point) => (width * (1 - (end - point.at) / span)).toFixed(1);
  const line = points.map((point, index) => `${index ? 'L' : 'M'}${x(point)} ${(height * (1 - point.value / top)).toFixed(1)}`).join('');
  const now = points.length ? format(points.at(-1).value) : '–';
  return h('figure.card.chart', null,
    h('figcaption', null, h('span', null, title), h('strong', null, now), h('small', null, limit ? `of ${format(limit)}` : `peak ${format(peak)}`)),
    h('svg', { viewBox: `0 -2 ${width} ${height + 4}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': `${title} over time, now ${now}` },
      [0, height / 2, height].map((y) => h('line', { x1: 0, x2: width, y1: y, y2: y })),
      line && [h('path.area', { d: `${line}V${height}H${x(points[0])}Z` }), h('path.line', { d: line })]),
    h('div.axis', null, h('small', null, clock(end - span)), h('small', null, clock(end))));
}

/** Of these services together. */
export function charts(services) {
  const rows = (sample) => services.map((service) => sample.services.get(service.spec.name)).filter(Boolean);
  const sum = (sample, field) => rows(sample).reduce((total, row) => total + Number(row[field] ?? 0), 0);
  const series = (field) => state.history.filter((sample) => !rows(sample).length || rows(sample).some((row) => field in row))
    .map((sample) => ({ at: sample.at, value: sum(sample, field) }));
  const latest = state.history.at(-1);
  const limit = latest && rows(latest).every((row) => row.memoryLimitBytes) ? sum(latest, 'memoryLimitBytes') : 0;
  return h('div.columns', null,
    chart('CPU', series('cpuPercent'), percent, { least: 5 }), chart('Memory', series('memoryBytes'), bytes, { least: 1 << 20, limit }));
}
