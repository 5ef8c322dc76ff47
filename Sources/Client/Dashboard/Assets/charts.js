// The charts of a service, a stack or a node: live since the page was opened, or as the nodes have recorded them.
import { chart } from './chart.js';
import { h } from './dom.js';
import { memoryOf, setView, state, usageOf } from './state.js';
import { bytes, empty, momentPath, notice, pending } from './widgets.js';

const percent = (value) => `${parseFloat(value.toFixed(1))}%`;
const rate = (value) => `${bytes(value)}/s`;
const cpu = { title: 'CPU', format: percent, least: 4 };
const memory = { title: 'Memory', format: bytes, base: 1024, least: 1 << 20 };
const network = { title: 'Network', format: rate, base: 1024, least: 1 << 10 };
const diskTraffic = { title: 'Disk reads and writes', format: rate, base: 1024, least: 1 << 10 };
const diskSpace = { title: 'Free disk space', format: bytes, base: 1024, least: 1 << 20, hasPeak: false };

/** The number of days that the view's charts and events cover; 0 for live charts. */
export const chosenDays = () => state.view.days ?? 1;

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
      const keepsEvents = Math.max(days, 1) === Math.max(chosenDays(), 1);
      if (!isChosen) setView({ days, history: null, pointer: null, ...(keepsEvents ? {} : { events: null }) });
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
  const series = (read) =>
    periods.map((period) => {
      const [from, to] = [Date.parse(period.from), Date.parse(period.to)];
      const [value = 0, peak = value, at] = read(period);
      return { from, to, value: Number(value), peak: Number(peak), peakAt: at ? Date.parse(at) : (from + to) / 2 };
    });
  const perSecond = (one, other) =>
    series((period) => [(Number(period[one] ?? 0) + Number(period[other] ?? 0)) / (period.seconds || 1)]);
  const span = { start: Date.parse(since), end: Date.now(), marks, pathOf: (time) => momentPath(kind, name, time) };
  const cores = limits.cores ?? 1;
  const used = ({ cpuPercent = 0, cpuPeakPercent = 0, cpuPeakAt }) => [
    cpuPercent / cores,
    cpuPeakPercent / cores,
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
  const sample = (kind) => h('svg', { width: 6, height: 12 }, h(`line.mark.${kind}`, { x1: 3, x2: 3, y1: 0, y2: 12 }));
  return h(
    'small.legend',
    null,
    ['deploy', 'crash', 'boot'].map((kind) => h('span', null, sample(kind), kind)),
  );
}

function history(kind, name, limits) {
  const { history: found } = state.view;
  if (!found) return pending('history');
  const whenEmpty = found.notes.length ? null : empty('Nothing was recorded in this time. A sample takes 30 seconds.');
  return [
    [state.failures.history, ...found.notes].map(notice),
    found.periods.length ? h('div.charts', null, recorded(found, kind, name, limits)) : whenEmpty,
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
    h('div.buttons.ranges', null, rangeButtons([['Live', 0]]), rangeButtons(), !isLive && legend()),
    isLive ? h('div.charts', null, live(services, limit)) : history(kind, name, { memory: limit }),
  );
}

/** Here 100% of CPU is the whole machine. */
export function nodeCharts({ id, description }) {
  const { nanoCpus = 1e9, memoryBytes = 0 } = description?.resources ?? {};
  const limits = { cores: Number(nanoCpus) / 1e9, memory: Number(memoryBytes) };
  return h('div', null, h('div.buttons.ranges', null, rangeButtons(), legend()), history('node', id, limits));
}
