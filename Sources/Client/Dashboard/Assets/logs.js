// The logs of a service or stack, merged over its tasks.
import { h } from './dom.js';
import { stackOf, state, taskName, word } from './state.js';
import { clock, empty, filter, heading, matches, notice, path } from './widgets.js';

function chooser() {
  const option = (view, name) => h('option', { value: path(view, name), selected: location.hash === path(view, name) }, name);
  const stacks = [...new Set(state.services.map(stackOf).filter(Boolean))];
  return h('select', { 'aria-label': 'Service or stack', onchange: (event) => { location.hash = event.target.value; } },
    h('option', { value: path('logs') }, 'Choose…'),
    h('optgroup', { label: 'Stacks' }, stacks.map((name) => option('stack-logs', name))),
    h('optgroup', { label: 'Services' }, state.services.map(({ spec }) => option('logs', spec.name))));
}

const line = (entry) => h('div', null,
  h('time', null, clock(entry.at)), h('span.source', null, taskName(entry), word(entry.stream) === 'stderr' && ' (err)'), h('span', null, entry.line));

export function logs(name) {
  const all = state.view.logs ?? [];
  const shown = all.filter((entry) => matches(taskName(entry), entry.line));
  return [
    heading('Logs', h('div.buttons', null, chooser(), name && filter('Filter lines'))),
    h('div', null, name && notice(state.failures.logs)),
    !name ? empty('Choose a stack or a service to follow its logs.')
      : shown.length ? h('div.card.log', { tabindex: 0, role: 'region', 'aria-label': `Logs of ${name}` }, shown.map(line))
        : empty(all.length ? 'No line matches.' : `${name} has written nothing yet. New lines appear here.`),
  ];
}
