// Turns the commands in a manager's advice into links and buttons, where the page can do the same.
import { button } from './actions.js';
import { h } from './dom.js';
import { path } from './widgets.js';

const open = (text, ...parts) => h('a.button', { href: path(...parts) }, text);

/** By a command's first words. Each gets the word after them. */
const controls = {
  'service logs': (name) => open('Logs', 'logs', name),
  'service ps': (name) => open('Tasks', 'service', name),
  'service start': (name) => button('start', name),
  'service restart': (name) => button('restart-containers', name),
  'service rollback': (name) => button('rollback', name),
  'service promote': (name) => button('promote', name),
  'stack history': (name) => open('Deploys', 'stack', name),
  'stack rollback': (name) => open('Deploys', 'stack', name),
  'stack update': (name) => button('update-stack', name),
  'node activate': (name) => button('activate', name),
  stats: (name) => open('Charts', 'service', name),
};
// A command with options is left to the terminal, because the control would do something else.
const commands = new RegExp(
  `warren (${Object.keys(controls).join('|')}) (\\w[\\w.-]*)(?: --since \\w+)?(?![\\w.-]| -)`,
  'g',
);

/** @param {string} nextStep */
export function advice(nextStep = '') {
  const matches = [...nextStep.matchAll(commands)];
  const found = [...new Map(matches.map((match) => [match[0], match])).values()]
    .map(([, command, name]) => controls[command](name))
    .concat(/warren backup run(?! -| \w)/.test(nextStep) && button('backup-all', 'all'))
    .filter(Boolean);
  const isReplaced = found.length > 0 && matches[0]?.[0] === nextStep;
  return h('div.advice', null, !isReplaced && h('small', null, `Next: ${nextStep}`), found);
}
