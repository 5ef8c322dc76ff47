// CPU and memory: live since the page was opened, or as the nodes have recorded them.
import { h } from './dom.js';
import { followHistory, state } from './state.js';
import { bytes, clock, moment, notice, percent } from './widgets.js';

const [width, height] = [600, 120];
const ranges = [['Live', 0], ['Day', 1], ['Week', 7], ['Month', 30]];
const isCrash = ({ action }) => ['crashed', 'memory-kill'].includes(action);

/** @param runs lists of points { at, value, peak }; the line is broken between them */
function chart(title, runs, format, { least, limit, start, end, marks = [], label = clock }) {
  const points = runs.flat();
  const peak = Math.max(0, ...points.map((point) => point.peak ?? point.value));
  const top = Math.max(least, limit ?? 0, peak * 1.15);
  const x = (at) => (width * Math.max(0, at - start) / (end - start)).toFixed(1);
  const path = (run, field) => run.map((point, index) =>
    `${index ? 'L' : 'M'}${x(point.at)} ${(height * (1 - (point[field] ?? point.value) / top)).toFixed(1)}`).join('');
  const area = runs.map((run) => `${path(run, 'peak')}V${height}H${x(run[0].at)}Z`).join('');
  const now = points.length ? format(points.at(-1).value) : '–';
  const mark = (event) => h(`line.mark.${isCrash(event) ? 'crash' : 'deploy'}`,
    { x1: x(Date.parse(event.at)), x2: x(Date.parse(event.at)), y1: 0, y2: height },
    h('title', null, `${moment(event.at)}: ${event.name ?? event.id} ${event.action}${event.message ? `: ${event.message}` : ''}`));
  return h('figure.card.chart', null,
    h('figcaption', null, h('span', null, title), h('strong', null, now), h('small', null, limit ? `of ${format(limit)}` : `peak ${format(peak)}`)),
    h('svg', { viewBox: `0 -2 ${width} ${height + 4}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': `${title} over time, now ${now}` },
      [0, height / 2, height].map((y) => h('line', { x1: 0, x2: width, y1: y, y2: y })),
      area && [h('path.area', { d: area }), h('path.line', { d: runs.map((run) => path(run, 'value')).join('') })], marks.map(mark)),
    h('div.axis', null, h('small', null, label(start)), h('small', null, label(end))));
}

function live(services) {
  const rows = (sample) => services.map((service) => sample.services.get(service.spec.name)).filter(Boolean);
  const sum = (sample, field) => rows(sample).reduce((total, row) => total + Number(row[field] ?? 0), 0);
  const series = (field) => [state.history.filter((sample) => !rows(sample).length || rows(sample).some((row) => field in row))
    .map((sample) => ({ at: sample.at, value: sum(sample, field) }))].filter((run) => run.length);
  const latest = state.history.at(-1);
  const limit = latest && rows(latest).every((row) => row.memoryLimitBytes) ? sum(latest, 'memoryLimitBytes') : 0;
  const end = latest?.at ?? Date.now();
  const span = { end, start: Math.min(end - 60000, state.history[0]?.at ?? end) };
  return [
    chart('CPU', series('cpuPercent'), percent, { least: 5, ...span }),
    chart('Memory', series('memoryBytes'), bytes, { least: 1 << 20, limit, ...span }),
  ];
}

/** The line is the mean, and the area the peak. */
function recorded({ since, periods, marks }) {
  const series = (mean, peak) => periods.reduce((runs, period) => {
    const values = { value: Number(period[mean] ?? 0), peak: Number(period[peak] ?? 0) };
    const [from, to] = [Date.parse(period.from), Date.parse(period.to)];
    if (!runs.length || from - runs.at(-1).at(-1).at > 60000) runs.push([]);
    runs.at(-1).push({ at: from, ...values }, { at: to, ...values });
    return runs;
  }, []);
  const span = { start: Date.parse(since), end: Date.now(), marks, label: moment };
  return [
    chart('CPU', series('cpuPercent', 'cpuPeakPercent'), percent, { least: 5, ...span }),
    chart('Memory without cache', series('memoryBytes', 'memoryPeakBytes'), bytes, { least: 1 << 20, ...span }),
  ];
}

/** Of these services together. @param kind 'service' or 'stack' */
export function charts(services, kind, name) {
  const { days = 0, history } = state.view;
  const choose = (chosen) => followHistory(chosen, `${kind}-history-${chosen}?name=${encodeURIComponent(name)}`);
  return h('div', null,
    h('div.buttons.ranges', null,
      ranges.map(([text, value]) => h('button', { type: 'button', 'aria-pressed': `${value === days}`, onclick: () => choose(value) }, text)),
      days > 0 && h('small', null, 'Dashed lines are deploys, solid ones crashes.')),
    days > 0 && [notice(state.failures.history), history?.notes.map(notice)],
    h('div.columns', null, days > 0 ? history && recorded(history) : live(services)));
}
