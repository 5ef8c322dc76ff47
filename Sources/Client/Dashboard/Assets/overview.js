// What is wrong now, the stacks, what happened lately, and the machines.
import { button } from './actions.js';
import { advice } from './advice.js';
import { rangeButtons } from './charts.js';
import { h } from './dom.js';
import { timeline } from './lists.js';
import { meters, nodeButtons, nodeFacts } from './nodes.js';
import { problems } from './problems.js';
import { noServices, serviceTable } from './services.js';
import { stackTable } from './stacks.js';
import { clusterFailure, groupBy, nodeStatus, stackOf, state, taskName, taskStatus, word } from './state.js';
import { age, badge, heading, link, path, plural, section, span, symbols } from './widgets.js';

const [mostTiles, mostEvents, mostGaps] = [120, 8, 12];
const mostServers = 3;

function attention(isStale) {
  const { conditions = [], omitted = 0, incidents = [], failedWork = [], outages = [] } = state.status ?? {};
  const card = (status, text) => h('div.card.health', null, badge(status), text);
  if (conditions.length) return problems(conditions, omitted);
  if (isStale) return card(['warn', 'Unknown'], 'The present state cannot be read.');
  if (state.failures.status) return card(['warn', 'Unknown'], state.failures.status);
  if (!state.status) return card(['busy', 'Loading'], '');
  const [last] = [...incidents, ...failedWork, ...outages].sort((one, other) => Date.parse(other.lastAt) - Date.parse(one.lastAt));
  if (last?.nodeId) return card(['good', 'Healthy'], h('span', null, link('node', last.nodeId), ` was down for ${span(parseFloat(last.length ?? 0))}, until ${age(last.lastAt)}.`));
  return card(['good', 'Healthy'], last ? h('span', null, 'Last incident: ', last.service ? link('service', last.service) : `the ${last.work}`, `, ${age(last.lastAt)}.`) : 'Nothing needs attention.');
}

function gaps(all) {
  return h('ul.card.problems.gaps', null,
    all.slice(0, mostGaps).map(({ summary, nextStep }) => h('li', null, h('div', null, summary, advice(nextStep)))),
    all.length > mostGaps && h('li', null, `and ${all.length - mostGaps} more, which "warren status" lists`));
}

function managers(isStale) {
  const { servers = [], leaderId } = state.managers ?? {};
  const voters = servers.filter((server) => word(server.suffrage) === 'voter');
  const [healthy, needed] = [voters.filter((server) => server.healthy).length, Math.floor(voters.length / 2) + 1];
  const role = (server) => {
    if (isStale) return ['idle', 'unknown'];
    if (!server.healthy) return ['bad', 'unreachable'];
    return ['good', server.id === leaderId ? 'leader' : word(server.suffrage) === 'voter' ? 'follower' : 'learner'];
  };
  return h('div.card.managers', null,
    servers.map((server) => h('div', null, h('strong', null, server.id), badge(role(server)))),
    h('small', null, isStale ? 'No quorum is reachable.' : voters.length > 0 && `Quorum: ${healthy} of ${plural(voters.length, 'voter')} up, ${needed} needed.`));
}

/** The first few workers in one line each, so that a phone's first screen has them. */
function servers() {
  const workers = state.nodes.filter((node) => node.roles.map(word).includes('worker'));
  return workers.length <= mostServers && workers.map((node) =>
    h('a.card.server', { href: path('node', node.id), 'aria-label': `Charts of node ${node.id}` }, h('strong', null, node.id), meters(node, { isBrief: true })));
}

function tile(task) {
  const [tone, text] = taskStatus(task);
  const title = `${taskName(task)}: ${text}`;
  return h(`a.tile.${tone}`, { href: path('service', task.serviceName), title, 'aria-label': title }, h('b', null, symbols[tone]), taskName(task));
}

function nodeCard(node, tasks) {
  const ordered = tasks.length > mostTiles ? tasks.toSorted((one, other) => (taskStatus(one)[0] === 'good') - (taskStatus(other)[0] === 'good')) : tasks;
  return h('article.card.node', null,
    h('div.heading', null, h('h3', null, link('node', node.id)), badge(nodeStatus(node)), nodeButtons(node)), nodeFacts(node),
    node.roles.map(word).includes('worker') ? [
      meters(node),
      h('div.tiles', null, ordered.slice(0, mostTiles).map(tile),
        tasks.length > mostTiles && h('small', null, `and ${tasks.length - mostTiles} more`), !tasks.length && h('small', null, 'No tasks.')),
    ] : h('small', null, 'It runs no tasks.'));
}

export function overview() {
  const isStale = Boolean(clusterFailure()) || !state.isConnected;
  const isOver = (task) => taskStatus(task)[0] === 'idle' || task.run && taskStatus(task)[0] === 'bad';
  const byNode = groupBy(state.tasks.filter((task) => !isOver(task)), (task) => task.nodeId);
  const running = state.tasks.filter((task) => word(task.status.state) === 'running').length;
  const counts = [plural(state.nodes.length, 'node'), plural(state.services.length, 'service'), plural(running, 'running task')];
  const stacks = stackTable();
  const others = state.services.filter((service) => !stackOf(service));
  return [
    heading('Overview', h('small', null, counts.join(' · '))),
    h('div.cards', null, attention(isStale), servers()),
    !state.services.length && noServices(),
    stacks && h('section.stacks', null, h('h2', null, 'Stacks'), stacks,
      h('div.buttons', null, button('check-all', 'all'), button('update-all', 'all'), state.view.backups?.length > 0 && button('backup-all', 'all'))),
    others.length > 0 && section('Services without a stack', serviceTable(others)),
    h('div.columns', null, section('Lately', timeline(mostEvents), h('div.buttons.ranges', null, rangeButtons())), state.status?.gaps && section('Not protected', gaps(state.status.gaps))),
    section('Nodes', h('div.grid', null, state.nodes.map((node) => nodeCard(node, byNode.get(node.id) ?? [])))),
    state.managers?.servers?.length > 1 && section('Managers', managers(isStale)),
  ];
}
