// The log of a service, a stack or a node, merged over its tasks.
import { toast } from './actions.js';
import { h } from './dom.js';
import { timeline } from './lists.js';
import { exactTime } from './logbuffer.js';
import { LogPane } from './logpane.js';
import { findService, isDown, isStale, setView, stackOf, state } from './state.js';
import { empty, filter, heading, link, moment, notice, path } from './widgets.js';

/** @type {{ pane: LogPane, hash: string, obstacle?: string } | null} */
let current = null;

function chooser(key, name) {
  const option = (view, text) =>
    h('option', { value: path(view, text), selected: view === key && text === name }, text);
  const stacks = [...new Set(state.services.map(stackOf).filter(Boolean))];
  function onchange(event) {
    location.hash = event.target.value;
  }
  return h(
    'select',
    { 'aria-label': 'Service or stack', onchange },
    h('option', { value: path('logs') }, key === 'node-logs' ? `Node ${name}` : 'Choose…'),
    h(
      'optgroup',
      { label: 'Stacks' },
      stacks.map((stack) => option('stack-logs', stack)),
    ),
    h(
      'optgroup',
      { label: 'Services' },
      state.services.map(({ spec }) => option('logs', spec.name)),
    ),
  );
}

/** Typing filters the lines that the page has. Submitting searches all that the nodes have kept. */
function searchForm(key, name) {
  function onsubmit(event) {
    event.preventDefault();
    location.hash = path(key, name, event.target.querySelector('input').value);
  }
  return h('form.buttons', { onsubmit }, filter('Filter lines'), h('button', { type: 'submit' }, 'Search all'));
}

function localText(time) {
  const date = new Date(time);
  return time ? new Date(date - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16) : '';
}

async function download(name) {
  toast('Preparing the download…');
  try {
    const { text, isWhole } = await current.pane.text();
    const href = URL.createObjectURL(new Blob([text], { type: 'text/plain' }));
    h('a', { href, download: `${name}.log` }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
    toast(isWhole ? '' : 'The file has only the last 200,000 lines. Choose a range for earlier ones.');
  } catch (error) {
    toast(`The download failed: ${error.message}`);
  }
}

function rangeForm(key, name, from, to) {
  function onsubmit(event) {
    event.preventDefault();
    const times = [...event.target.querySelectorAll('input')].map(
      ({ value }) => value && new Date(value).toISOString(),
    );
    location.hash = path(key, name, '', ...times);
  }
  const field = (label, time, required) =>
    h('label', null, label, h('input', { type: 'datetime-local', value: localText(time), required }));
  return h(
    `form.buttons.range${to || state.view.showsRange ? '.open' : ''}`,
    { onsubmit },
    field('From', from, true),
    field('To', to, false),
    h('button', { type: 'submit' }, 'Show'),
    h('button', { type: 'button', onclick: () => download(name) }, 'Download'),
  );
}

/** The feed of the events around the moment that a route names, if it names one. */
export function momentFeed({ key, name, from, to }) {
  return name && from && !to && `${key.replace('logs', 'moment')}?name=${encodeURIComponent(name)}&at=${from}`;
}

export function logs(name, route) {
  const { key, search, from, to } = route;
  if (!name) return [heading('Logs', h('div.buttons', null, chooser())), empty('Choose a stack or a service.')];
  const kind = key === 'logs' ? 'service' : key.replace('-logs', '');
  const subject = search ? `Lines with "${search}"` : from && !to ? moment(from) : '';
  const ways = [
    link(kind, name, `Open ${name}`),
    (search || from) && kind !== 'node' && link(key, name, 'Follow the log'),
    !to &&
      h('button.unfold', { type: 'button', onclick: () => setView({ showsRange: !state.view.showsRange }) }, 'Range'),
  ];
  return [
    heading('Logs', h('div.buttons', null, chooser(key, name), searchForm(key, name))),
    h('div.heading.search', null, subject && h('strong', null, subject), ways, rangeForm(key, name, from, to)),
    h('div.log-host', { 'data-own': true }),
    // These come last, because they may appear while the log is being read.
    h('div', null, [...(state.view.logNotes ?? []), state.failures.logs].map(notice)),
    h('div', null, momentFeed(route) && [h('h2', null, 'Events around it'), timeline(30, 'within half an hour')]),
  ];
}

/** Why the page cannot have all lines of a log now; empty if it can. */
function obstacleTo(key, name) {
  if (isStale()) return 'New lines cannot be read now';
  const isOwn = ({ serviceName }) =>
    name === (key === 'logs' ? serviceName : findService(serviceName) && stackOf(findService(serviceName)));
  const away =
    key === 'node-logs'
      ? state.nodes.filter((node) => node.id === name && isDown(node)).map(({ id }) => id)
      : state.tasks.filter((task) => task.nodeDown && isOwn(task)).map(({ nodeId }) => nodeId);
  return away.length ? `The lines on ${[...new Set(away)].join(' and ')} are unknown while it is down` : '';
}

/** Puts the route's pane into the page, after each drawing. A page without a log ends the pane. */
export function mountLog({ key, name, search, from, to }) {
  const host = document.querySelector('.log-host');
  if (current && (!host || current.hash !== location.hash)) {
    current.pane.close();
    current = null;
  }
  if (!host) return;
  current ??= {
    hash: location.hash,
    pane: new LogPane({
      feed: `${key}?name=${encodeURIComponent(name)}`,
      label: `Logs of ${name}`,
      search,
      from: from && exactTime(from),
      to: to && exactTime(to),
      // A node limits the logs that are open at once.
      follows: key !== 'node-logs',
      pathOf: (time) => path(key, name, '', time),
    }),
  };
  if (!host.contains(current.pane.element)) host.replaceChildren(current.pane.element);
  host.classList.toggle('short', Boolean(from && !to));
  const obstacle = obstacleTo(key, name);
  if (current.obstacle && !obstacle) {
    delete state.failures.logs;
    setView({ logNotes: [] });
  }
  current.obstacle = obstacle;
  current.pane.update(state.view.filter ?? '', obstacle);
}
