// One chart: its scales, its marks, and the value under the pointer.
import { h } from './dom.js';
import { pointAt, timeTicks, unbrokenRuns, valueTicks } from './scales.js';
import { isStale, setView, state } from './state.js';
import { shortMoment } from './widgets.js';

/**
 * @typedef {{ from: number, to: number, value: number, peak: number, peakAt: number }} Point
 * @typedef {{ start: number, end: number, marks: object[], pathOf?: (time: number) => string }} Span
 * @typedef {{ title: string, format: (value: number) => string, base?: number, least: number, limit?: number,
 *   hasPeak?: boolean }} Measure
 */

const size = 1000;
/** Marks lie in a strip below the plot, each kind in its own lane, so that none covers data or another kind. */
const lanes = { crash: 6, deploy: 12, boot: 18 };

/** The newest point counts as the present value only while the next one is not overdue. */
const longestPeriod = (points) => Math.max(300_000, ...points.map(({ from, to }) => to - from));

function tickText(time, step) {
  const isDay = step >= 86_400_000;
  const parts = isDay ? { month: 'short', day: 'numeric' } : { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' };
  return new Date(time).toLocaleString([], parts);
}

function plot(points, share, top) {
  const x = (time) => (size * share(time)).toFixed(1);
  const y = (value) => (size * (1 - value / top)).toFixed(1);
  const line = (run, field) =>
    run.map((point, index) => `${index ? 'L' : 'M'}${x(point.from)} ${y(point[field])}H${x(point.to)}`).join('');
  const runs = unbrokenRuns(points);
  return h(
    'svg',
    { viewBox: `0 0 ${size} ${size}`, preserveAspectRatio: 'none' },
    h('path.area', { d: runs.map((run) => `${line(run, 'peak')}V${size}H${x(run[0].from)}Z`).join('') }),
    h('path.line', { d: runs.map((run) => line(run, 'value')).join('') }),
  );
}

const markText = ({ text, count, to }) =>
  count > 1 ? `${text}, and ${count - 1} more until ${shortMoment(to)}` : text;

/** The value under the pointer, or else the peak. It links to the logs and events of its moment. */
function readout(points, chosen, { format, hasPeak = true }, { pathOf, marks }) {
  const point = chosen ?? (hasPeak && points.toSorted((one, other) => other.peak - one.peak)[0]);
  if (!point) return h('small.readout');
  const values = hasPeak ? `peak ${format(point.peak)}` : format(point.value);
  const text = `${values} at ${shortMoment(point.peakAt)}`;
  const own = chosen ? marks.filter(({ from, to }) => to >= point.from && from <= point.to) : [];
  return h(
    'small.readout',
    null,
    pathOf ? h('a', { href: pathOf(point.peakAt) }, text) : text,
    own.slice(0, 1).map((mark) => ` · ${markText(mark)}`),
  );
}

/**
 * The line is the mean, and the area the peak.
 * @param {Point[]} points
 * @param {Measure} measure
 * @param {Span} span
 */
export function chart(points, measure, span) {
  const { title, format, base, least, limit = 0 } = measure;
  const { start, end, marks, pathOf } = span;
  const peak = Math.max(least, ...points.map((point) => point.peak));
  // A limit far above the use would flatten the line.
  const showsLimit = limit > 0 && limit <= 4 * peak;
  const values = valueTicks(showsLimit ? Math.max(peak, limit) : peak, base);
  const share = (time) => Math.min(1, Math.max(0, (time - start) / (end - start)));
  const x = (time) => `${(100 * share(time)).toFixed(2)}%`;
  const y = (value) => `${(100 * (1 - value / values.at(-1))).toFixed(2)}%`;
  const across = (selector, value) => h(selector, { x1: 0, x2: '100%', y1: y(value), y2: y(value) });
  const markLine = (mark) =>
    h(
      `line.mark.${mark.kind}`,
      { x1: x(mark.from), x2: x(mark.to), y1: '100%', y2: '100%', transform: `translate(0 ${lanes[mark.kind]})` },
      h('title', null, markText(mark)),
    );
  const { step, times } = timeTicks(start, end);
  const { pointer } = state.view;
  const chosen = pointer && pointAt(points, pointer.time, pointer.title === title ? pointer.reach : 0);

  function locate({ currentTarget, clientX, pointerType }) {
    const { left, width } = currentTarget.getBoundingClientRect();
    const perPixel = (end - start) / width;
    return { title, time: start + (clientX - left) * perPixel, reach: (pointerType === 'touch' ? 12 : 3) * perPixel };
  }
  const track = (event) => setView({ pointer: locate(event) });
  // A finger leaves the pointer where it was, and the readout is its link.
  function onpointerup(event) {
    const { time, reach } = locate(event);
    if (event.pointerType === 'touch' || event.button !== 0 || !pathOf) return;
    location.hash = pathOf(pointAt(points, time, reach)?.peakAt ?? time);
  }
  const onpointerleave = (event) => event.pointerType === 'touch' || setView({ pointer: null });

  const present = !isStale() && end - points.at(-1)?.to < longestPeriod(points) && points.at(-1);
  const cursor = pointer && x(chosen?.peakAt ?? pointer.time);
  const shown = pointer ? chosen : present;
  return h(
    'figure.card.chart',
    { 'data-measure': title },
    h(
      'figcaption',
      null,
      h('span', null, title),
      h('strong', null, shown ? format(shown.value) : '–'),
      limit > 0 && h('small', null, `of ${format(limit)}`),
    ),
    readout(points, chosen, measure, span),
    h(
      'svg.plot',
      {
        role: 'img',
        'aria-label': `${title} over time`,
        onpointerdown: track,
        onpointermove: track,
        onpointerup,
        onpointerleave,
      },
      values.map((value) => [across('line', value), h('text.value', { x: -6, y: y(value) }, format(value))]),
      times.map((time) => h('text.time', { x: x(time), y: '100%', dy: 34 }, tickText(time, step))),
      plot(points, share, values.at(-1)),
      showsLimit && across('line.limit', limit),
      marks.map(markLine),
      pointer && h('line.cursor', { x1: cursor, x2: cursor, y1: 0, y2: '100%' }),
    ),
  );
}
