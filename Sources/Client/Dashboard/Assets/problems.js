// The list of conditions, on the overview and on a stack's page.
import { button } from './actions.js';
import { advice } from './advice.js';
import { h } from './dom.js';
import { groupBy, word } from './state.js';
import { age, badge, link } from './widgets.js';

const mostProblems = 12;
const silenceHours = 2;

/** What 'warren alert silence' would name. Other conditions can be silenced only together with everything. */
function silenceTarget({ subject, stacks = [] }) {
  if (['node', 'stack', 'service'].includes(subject.kind)) return `${subject.kind}/${subject.name}`;
  return stacks.length === 1 && `stack/${stacks[0]}`;
}

function problem(condition) {
  const { severity, subject, summary, detail, since, silenced, stacks = [] } = condition;
  const page = subject.kind !== 'node' && stacks.length === 1 ? ['stack', stacks[0]] : ['service', 'node'].includes(subject.kind) && [subject.kind, subject.name];
  const target = silenceTarget(condition);
  return h('li', null, badge(word(severity) === 'critical' ? ['bad', 'Critical'] : ['warn', 'Warning']),
    h('div', null,
      h('strong', null, page ? link(...page, summary) : summary), ' ',
      h('small', null, 'Began ', age(since), silenced && ' · Silenced'),
      detail && h('div', null, detail),
      advice(condition, target && button('silence', target, silenced ? 0 : silenceHours))));
}

/** Each volume has its own condition and alert. Those of one backup share a row, since a missing disk fails them all. */
function rows(conditions) {
  const cause = ({ id, kind, subject }) => (['backup-failed', 'backup-overdue'].includes(kind) ? `${kind} ${subject.name}` : id);
  return [...groupBy(conditions, cause).values()].map(([first, ...rest]) => (rest.length
    ? { ...first, summary: `${first.summary}, and for ${rest.length} more`, stacks: [...new Set([first, ...rest].flatMap(({ stacks = [] }) => stacks))] } : first));
}

/** @param omitted the number of conditions that the manager has left out */
export function problems(conditions, omitted = 0) {
  const all = rows(conditions);
  const more = all.length + omitted - mostProblems;
  return h('ul.card.problems', { 'aria-label': 'Problems' },
    all.slice(0, mostProblems).map(problem), more > 0 && h('li', null, `and ${more} more`));
}
