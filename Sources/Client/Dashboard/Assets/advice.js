// The next step of a condition or a gap, with a button for each part of it that the page can do.
import { button } from './actions.js';
import { h } from './dom.js';
import { path } from './widgets.js';

const open = (text, ...parts) => h('a.button', { href: path(...parts) }, text);

/** By the kind of a SuggestedAction. A newer manager may send others. */
const controls = new Map([
  ['logs', (name) => open('Logs', 'logs', name)],
  ['tasks', (name) => open('Tasks', 'service', name)],
  ['charts', (name) => open('Charts', 'service', name)],
  ['start', (name) => button('start', name)],
  ['restart', (name) => button('restart-containers', name)],
  ['update', (name) => button('update-stack', name)],
  ['backup', () => button('backup-all', 'all')],
]);

/** @param more further buttons for the same row */
export function advice({ nextStep = '', actions = [] }, ...more) {
  const found = actions.map(({ kind, target }) => controls.get(kind)?.(target));
  const isReplaced = actions.some(({ wholeStep }, index) => wholeStep && found[index]);
  return h('div.advice', null, !isReplaced && h('small', null, `Next: ${nextStep}`), found, more);
}
