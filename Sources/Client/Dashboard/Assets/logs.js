// The logs of a service or stack, merged over its tasks.
import { h } from './dom.js';
import { stackOf, state, taskName, word } from './state.js';
import { clock, empty, filter, heading, link, matches, moment, notice, path } from './widgets.js';

function chooser() {
  const option = (view, name) => h('option', { value: path(view, name), selected: `${location.hash}/`.startsWith(`${path(view, name)}/`) }, name);
  const stacks = [...new Set(state.services.map(stackOf).filter(Boolean))];
  return h('select', { 'aria-label': 'Service or stack', onchange: (event) => { location.hash = event.target.value; } },
    h('option', { value: path('logs') }, 'Choose…'),
    h('optgroup', { label: 'Stacks' }, stacks.map((name) => option('stack-logs', name))),
    h('optgroup', { label: 'Services' }, state.services.map(({ spec }) => option('logs', spec.name))));
}

const line = (entry, time) => h('div', null,
  h('time', null, time(entry.at)), h('span.source', null, taskName(entry), word(entry.stream) === 'stderr' && ' (err)'), h('span', null, entry.line));

/** Typing filters the lines that the page has. Submitting searches all that the nodes have kept. */
function searchForm(key, name) {
  function onsubmit(event) {
    event.preventDefault();
    const text = event.target.querySelector('input').value;
    location.hash = text ? path(key, name, text) : path(key, name);
  }
  return h('form.buttons', { onsubmit }, filter('Filter lines'), h('button', { type: 'submit' }, 'Search all'));
}

export function logs(name, { key, search }) {
  const all = state.view.logs ?? [];
  const shown = all.filter((entry) => matches(taskName(entry), entry.line));
  const progress = state.view.hasSearched ? `The last lines with "${search}". ` : `Searching for "${search}"… `;
  const whenEmpty = all.length || state.view.hasSearched ? 'No line matches.'
    : search ? 'Searching…' : `${name} has written nothing yet. New lines appear here.`;
  return [
    heading('Logs', h('div.buttons', null, chooser(), name && searchForm(key, name))),
    h('div', null, name && notice(state.failures.logs), search && h('p.search', null, progress, link(key, name, 'Follow the log'))),
    !name ? empty('Choose a stack or a service to follow its logs.')
      : shown.length ? h('div.card.log', { tabindex: 0, role: 'region', 'aria-label': `Logs of ${name}` }, shown.map((entry) => line(entry, search ? moment : clock)))
        : empty(whenEmpty),
  ];
}
