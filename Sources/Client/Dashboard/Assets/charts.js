// The charts of a service, a stack or a node: live since the page was opened, or as the nodes have recorded them.
import { chart } from './chart.js';
import { h } from './dom.js';
import { memoryOf, setView, state, usageOf } from './state.js';
import { bytes, empty, momentPath, notice, pending } from './widgets.js';

const percent = (value) => `${parseFloat(value.toFixed(1))}%`;
const rate = (value) => `${bytes(value)}/s`;
const hour = 3_600_000;
const lastHour = ['Hour', 1 / 24];
const cpu = { title: 'CPU', format: percent, least: 4 };
const memory = { title: 'Memory', format: bytes, base: 1024, least: 1 << 20 };
const network = { title: 'Network', format: rate, base: 1024, least: 1 << 10 };
const diskTraffic = { title: 'Disk reads and writes', format: rate, base: 1024, least: 1 << 10 };
const diskSpace = { title: 'Free disk space', format: bytes, base: 1024, least: 1 << 20, hasPeak: false };

/** The number of days that the view's charts and events cover; 0 for live charts. */
export const chosenDays = () => state.view.days ?? 1;
/** Live charts and an hour come with the events and the samples of a day. */
export const fetchedDays = () => Math.max(1, chosenDays());

/** @param {[string, number][]} choices */
export function rangeButtons(
  choices = [
    ['Day', 1],
    ['Week', 7],
    ['Month', 30],
  ],
) {
  return choices.map(([text, days]) => {
    const isChosen = days === chosenDays();
    const onclick = () => {
      const keepsFeeds = Math.max(days, 1) === fetchedDays();
      if (!isChosen) setView({ days, pointer: null, ...(keepsFeeds ? {} : { history: null, events: null }) });
    };
    return h('button', { type: 'button', 'aria-pressed': `${isChosen}`, onclick }, text);
  });
}

function live(services, limit) {
  const series = (read) =>
    state.history.flatMap(({ at, services: rows }, index) => {
      const values = services.map(({ spec }) => (rows.has(spec.name) ? read(rows.get(spec.name)) : 0));
      const value = values.reduce((sum, part) => sum + part, 0);
      const from = state.history[index - 1]?.at ?? at;
      return Number.isNaN(value) ? [] : [{ from, to: at, value, peak: value, peakAt: at }];
    });
  const end = state.history.at(-1)?.at ?? Date.now();
  const span = { end, start: Math.min(end - 60_000, state.history[0]?.at ?? end), marks: [] };
  return [
    chart(
      series((row) => row.cpuPercent),
      cpu,
      span,
    ),
    chart(series(memoryOf), { ...memory, limit }, span),
  ];
}

function recorded({ since, periods, marks }, kind, name, limits) {
  const end = Date.now();
  // A new server's charts begin with its first sample, and cover at least a quarter of an hour.
  const first = Math.min(...periods.map(({ from }) => Date.parse(from)), ...marks.map(({ from }) => from));
  const start = chosenDays() < 1 ? end - hour : Math.max(Date.parse(since), Math.min(first, end - hour / 4));
  const shown = periods.filter((period) => Date.parse(period.to) > start);
  const series = (read) =>
    shown.map((period) => {
      const [from, to] = [Date.parse(period.from), Date.parse(period.to)];
      const [value = 0, peak = value, at] = read(period);
      return { from, to, value: Number(value), peak: Number(peak), peakAt: at ? Date.parse(at) : (from + to) / 2 };
    });
  const perSecond = (one, other) =>
    series((period) => [(Number(period[one] ?? 0) + Number(period[other] ?? 0)) / (period.seconds || 1)]);
  const pathOf = (time) => momentPath(kind, name, time);
  const span = { start, end, marks: marks.filter(({ to }) => to >= start), pathOf };
  // A sample of a busy machine can be a little above all its cores.
  const share = (value) => (limits.cores ? Math.min(100, value / limits.cores) : value);
  const used = ({ cpuPercent = 0, cpuPeakPercent = 0, cpuPeakAt }) => [
    share(cpuPercent),
    share(cpuPeakPercent),
    cpuPeakAt,
  ];
  const held = (period) => [period.memoryBytes, period.memoryPeakBytes, period.memoryPeakAt];
  return [
    chart(series(used), cpu, span),
    chart(series(held), { ...memory, limit: limits.memory }, span),
    chart(perSecond('networkReceivedBytes', 'networkSentBytes'), network, span),
    chart(perSecond('diskReadBytes', 'diskWrittenBytes'), diskTraffic, span),
    kind === 'node' &&
      chart(
        series((period) => [period.diskFreeBytes]),
        diskSpace,
        span,
      ),
  ];
}

function legend() {
  const sample = (kind) => h('svg', { width: 8, height: 8 }, h(`line.mark.${kind}`, { x1: 4, x2: 4, y1: 4, y2: 4 }));
  return h(
    'small.legend',
    null,
    ['deploy', 'crash', 'boot'].map((kind) => h('span', null, sample(kind), kind)),
  );
}

function history(kind, name, limits) {
  const { history: found } = state.view;
  if (!found) return pending('history');
  // A container that crashes at once is never sampled.
  const hasContent = found.periods.length > 0 || found.marks.some(({ kind }) => kind === 'crash');
  const whenEmpty = found.notes.length ? null : empty('Nothing was recorded in this time. A sample takes 30 seconds.');
  return [
    [state.failures.history, ...found.notes].map(notice),
    hasContent ? h('div.charts', null, recorded(found, kind, name, limits)) : whenEmpty,
  ];
}

/**
 * Of these services together.
 * @param {object[]} services
 * @param {'service' | 'stack'} kind
 * @param {string} name
 */
export function charts(services, kind, name) {
  const limits = services.filter(usageOf).map((service) => Number(usageOf(service).memoryLimitBytes ?? 0));
  const limit = limits.includes(0) ? 0 : limits.reduce((sum, part) => sum + part, 0);
  const isLive = chosenDays() === 0;
  return h(
    'div',
    null,
    h('div.buttons.ranges', null, rangeButtons([['Live', 0], lastHour]), rangeButtons(), !isLive && legend()),
    isLive ? h('div.charts', null, live(services, limit)) : history(kind, name, { memory: limit }),
  );
}

/** Here 100% of CPU is the whole machine. */
export function nodeCharts({ id, description }) {
  const { nanoCpus = 1e9, memoryBytes = 0 } = description?.resources ?? {};
  const limits = { cores: Number(nanoCpus) / 1e9, memory: Number(memoryBytes) };
  return h(
    'div',
    null,
    h('div.buttons.ranges', null, rangeButtons([lastHour]), rangeButtons(), legend()),
    history('node', id, limits),
  );
}
