// Formatting, and the elements that several views share.
import { h } from './dom.js';
import { findService, isStale, servicesOf, setView, state } from './state.js';

/** Every tone has its own symbol, so no state is told by colour alone. */
export const symbols = { good: '✓', busy: '↻', warn: '!', bad: '✕', idle: '–', unknown: '?' };
/** Nothing counts as well or under way while the page has only the last known state. */
export const shownTone = (tone) => (isStale() && ['good', 'busy'].includes(tone) ? 'unknown' : tone);

export function bytes(value) {
  const count = Number(value ?? 0);
  const unit = Math.min(4, Math.max(0, Math.floor(Math.log2(count) / 10)));
  return `${parseFloat((count / 1024 ** unit).toFixed(1))} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][unit]}`;
}

export const percent = (value) => (value === undefined ? '–' : `${value.toFixed(1)}%`);
export const plural = (count, noun) => `${count} ${noun}${count === 1 ? '' : 's'}`;
export const clock = (time) => new Date(time).toLocaleTimeString([], { hourCycle: 'h23' });
export const moment = (time) => new Date(time).toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' });
export const shortMoment = (time) =>
  new Date(time).toLocaleString([], { month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit', hourCycle: 'h23' });

export function span(seconds) {
  const [size, unit] = [[86400, 'd'], [3600, 'h'], [60, 'min']].find(([length]) => seconds >= length) ?? [1, 's'];
  return `${Math.floor(seconds / size)} ${unit}`;
}

export const age = (time) => (time ? `${span(Math.max(0, (Date.now() - Date.parse(time)) / 1000))} ago` : '–');

export const path = (...parts) => `#/${parts.map(encodeURIComponent).join('/')}`;
/** The logs and events of a moment. @param kind 'service', 'stack' or 'node' */
export const momentPath = (kind, name, time) => path(kind === 'service' ? 'logs' : `${kind}-logs`, name, '', new Date(time).toISOString());
const exists = {
  service: findService,
  stack: (name) => servicesOf(name).length,
  node: (id) => state.nodes.some((node) => node.id === id),
};
/** Only the text, for an object that is gone. */
export const link = (view, name, text = name, href = path(view, name)) =>
  (exists[view] && !exists[view](name) ? text : h('a', { href }, text));
export const joined = (items) => (items?.length ? items.flatMap((item, index) => (index ? [', ', item] : item)) : '–');
export const serviceLinks = (names) => joined(names?.map((name) => link('service', name)));
export const badge = ([tone, text]) =>
  h(`span.badge.${shownTone(tone)}`, null, h('b', { 'aria-hidden': 'true' }, symbols[shownTone(tone)]), text);
export const heading = (title, ...rest) => h('div.heading', null, h('h1', null, title), rest);
export const section = (title, ...content) => h('section', null, h('h2', null, title), content);
export const empty = (text, command) => h('div.card.empty', null, h('p', null, text), command && h('code', null, command));
/** Stands for a part of a feed that has not arrived: it is loading, or has failed. */
export const pending = (part) => (state.failures[part]
  ? h('div.card.empty.failed', { role: 'alert' }, badge(['bad', 'could not be read']), h('p', null, state.failures[part]))
  : h('div.card.empty.loading', { 'aria-busy': 'true' }, h('progress', { 'aria-label': 'Loading' }), h('p', null, 'Loading…')));
export const notice = (text) => text && h('p.notice', null, text);
export const facts = (pairs) => h('dl.card', null, pairs.map(([name, value]) => [h('dt', null, name), h('dd', null, value)]));

/** On a phone each row becomes a card, whose cells are named by their data-label. */
export function table(columns, rows) {
  return h('div.card.table', null, h('table', null,
    h('thead', null, h('tr', null, columns.map((name) => h('th', { scope: 'col' }, name)))),
    h('tbody', null, rows.map((cells) => h('tr', null, cells.map((cell, index) => h('td', { 'data-label': columns[index], class: cell === '–' && 'blank' }, h('div', null, cell))))))));
}

export const filter = (label) => h('input', {
  type: 'search', placeholder: label, 'aria-label': label, oninput: (event) => setView({ filter: event.target.value.toLowerCase() }),
});
export const matches = (...texts) => texts.join(' ').toLowerCase().includes(state.view.filter ?? '');
