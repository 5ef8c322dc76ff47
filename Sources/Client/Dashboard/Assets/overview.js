// What is wrong now, the stacks, what happened lately, and the machines.
import { button } from './actions.js';
import { advice } from './advice.js';
import { rangeButtons } from './charts.js';
import { h } from './dom.js';
import { timeline } from './lists.js';
import { meters, nodeBadges, nodeButtons, nodeFacts } from './nodes.js';
import { openTasks, tiles } from './placement.js';
import { problems } from './problems.js';
import { noServices, serviceTable } from './services.js';
import { stackTable } from './stacks.js';
import { groupBy, isStale, stackOf, state, word } from './state.js';
import { age, badge, heading, link, plural, section, span } from './widgets.js';

const [mostEvents, mostGaps] = [8, 12];
/** Up to this many nodes come before the stacks. */
const mostLeadingNodes = 3;

function attention() {
  const { conditions = [], omitted = 0, incidents = [], failedWork = [], outages = [] } = state.status ?? {};
  const card = (status, text) => h('div.card.health', null, badge(status), text);
  const list = conditions.length > 0 && problems(conditions, omitted);
  if (isStale()) return [card(['warn', 'Unknown'], 'The present state cannot be read.'), list];
  if (list) return list;
  if (state.failures.status) return card(['warn', 'Unknown'], state.failures.status);
  if (!state.status) return card(['busy', 'Loading'], '');
  const [last] = [...incidents, ...failedWork, ...outages].sort((one, other) => Date.parse(other.lastAt) - Date.parse(one.lastAt));
  if (last?.nodeId) return card(['good', 'Healthy'], h('span', null, link('node', last.nodeId), ` was down for ${span(parseFloat(last.length ?? 0))}, until ${age(last.lastAt)}.`));
  return card(['good', 'Healthy'], last ? h('span', null, 'Last incident: ', last.service ? link('service', last.service) : `the ${last.work}`, `, ${age(last.lastAt)}.`) : 'Nothing needs attention.');
}

function gaps(all) {
  return h('ul.card.problems.gaps', null,
    all.slice(0, mostGaps).map((gap) => h('li', null, h('div', null, gap.summary, advice(gap)))),
    all.length > mostGaps && h('li', null, `and ${all.length - mostGaps} more, which "warren status" lists`));
}

function quorum() {
  const voters = (state.managers?.servers ?? []).filter((server) => word(server.suffrage) === 'voter');
  const [healthy, needed] = [voters.filter((server) => server.healthy).length, Math.floor(voters.length / 2) + 1];
  return voters.length > 1 && !isStale()
    && h('small.quorum', null, `Quorum: ${healthy} of ${plural(voters.length, 'voter')} up, ${needed} needed.`);
}

function nodeCard(node, tasks) {
  return h('article.card.node.server', { 'data-node': node.id },
    h('div.heading', null, h('h3', null, link('node', node.id)), nodeBadges(node), nodeButtons(node)), nodeFacts(node),
    node.roles.map(word).includes('worker') ? [h('div.meters', null, meters(node, { isBrief: true })), tiles(tasks)]
      : h('small', null, 'It runs no tasks.'));
}

function counts() {
  const unknown = state.tasks.filter((task) => task.nodeDown).length;
  const running = state.tasks.filter((task) => !task.nodeDown && word(task.status.state) === 'running').length;
  const tasks = isStale() ? [] : [plural(running, 'running task'), unknown > 0 && `${unknown} unknown`];
  return [plural(state.nodes.length, 'node'), plural(state.services.length, 'service'), ...tasks]
    .filter(Boolean).join(' · ');
}

export function overview() {
  const byNode = groupBy(openTasks(), (task) => task.nodeId);
  const areNodesFirst = state.nodes.length <= mostLeadingNodes;
  const nodes = h('section.nodes', null, !areNodesFirst && h('h2', null, 'Nodes'),
    h('div.grid', null, state.nodes.map((node) => nodeCard(node, byNode.get(node.id) ?? []))), quorum());
  const stacks = stackTable();
  const others = state.services.filter((service) => !stackOf(service));
  return [
    heading('Overview', h('small', null, counts())),
    h('div.cards', null, attention()),
    areNodesFirst && nodes,
    !state.services.length && noServices(),
    stacks && h('section.stacks', null, h('h2', null, 'Stacks'), stacks,
      h('div.buttons', null, button('check-all', 'all'), button('update-all', 'all'), state.view.backups?.length > 0 && button('backup-all', 'all'))),
    others.length > 0 && section('Services without a stack', serviceTable(others)),
    !areNodesFirst && nodes,
    h('div.columns.rest', null, section('Lately', timeline(mostEvents), h('div.buttons.ranges', null, rangeButtons())),
      state.status?.gaps && section('Not protected', gaps(state.status.gaps))),
  ];
}
