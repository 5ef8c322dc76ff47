// What is wrong now, the managers, and each node with its tasks.
import { button } from './actions.js';
import { h } from './dom.js';
import { clusterFailure, groupBy, nodeStatus, state, taskName, taskStatus, word } from './state.js';
import { serviceTable } from './services.js';
import { age, badge, bytes, heading, link, path, percent, plural, section, symbols } from './widgets.js';

const [mostProblems, mostTiles, mostServices] = [12, 120, 10];

function problem({ severity, subject, summary, detail, since, nextStep, silenced }) {
  return h('li', null, badge(word(severity) === 'critical' ? ['bad', 'Critical'] : ['warn', 'Warning']),
    h('div', null,
      h('strong', null, subject.kind === 'service' ? link('service', subject.name, summary) : summary),
      detail && h('div', null, detail),
      h('div', null, h('small', null, 'Began ', age(since), silenced && ' · Silenced', ` · Next: ${nextStep}`))));
}

function attention(isStale) {
  const { conditions = [], omitted = 0, gaps = [] } = state.status ?? {};
  const card = (status, text) => h('div.card.health', null, badge(status), text);
  if (!conditions.length) {
    if (isStale) return card(['warn', 'Unknown'], 'The present state cannot be read.');
    if (state.failures.status) return card(['warn', 'Unknown'], state.failures.status);
    if (!state.status) return card(['busy', 'Loading'], '');
    const unprotected = `Not protected: ${plural(gaps.length, 'gap')}, which "warren status" lists.`;
    return card(['good', 'Healthy'], gaps.length ? unprotected : 'Nothing needs attention.');
  }
  const more = conditions.length + omitted - mostProblems;
  return h('ul.card.problems', { 'aria-label': 'Problems' },
    conditions.slice(0, mostProblems).map(problem), more > 0 && h('li', null, `and ${more} more`));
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

const meter = (name, value, max, text) =>
  h('div.meter', null, h('span', null, name), h('progress', { value: value ?? 0, max: max || 1, 'aria-label': name }), h('span', null, text));

function tile(task) {
  const [tone, text] = taskStatus(task);
  const title = `${taskName(task)}: ${text}`;
  return h(`a.tile.${tone}`, { href: path('service', task.serviceName), title, 'aria-label': title }, h('b', null, symbols[tone]), taskName(task));
}

function nodeCard(node, tasks) {
  const usage = state.nodeUsage.get(node.id);
  const cores = Number(node.description?.resources?.nanoCpus ?? 1e9) / 1e9;
  const roles = node.roles.map(word);
  const busy = usage?.cpuPercent === undefined ? undefined : Math.min(100, usage.cpuPercent / cores);
  const ordered = tasks.length > mostTiles ? tasks.toSorted((one, other) => (taskStatus(one)[0] === 'good') - (taskStatus(other)[0] === 'good')) : tasks;
  return h('article.card.node', null,
    h('div.heading', null, h('h3', null, node.id), badge(nodeStatus(node)),
      roles.includes('worker') && h('div.buttons', null, button(word(node.availability) === 'drain' ? 'activate' : 'drain', node.id))),
    h('small', null, [roles.join(' and '), plural(cores, 'core'), node.description?.architecture].filter(Boolean).join(' · ')),
    roles.includes('worker') ? [
      meter('CPU', busy, 100, percent(busy)),
      meter('Memory', usage?.memoryBytes, usage?.memoryLimitBytes, usage ? `${bytes(usage.memoryBytes)} of ${bytes(usage.memoryLimitBytes)}` : '–'),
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
  return [
    heading('Overview', h('small', null, counts.join(' · '))),
    attention(isStale),
    section('Managers', managers(isStale)),
    section('Nodes', h('div.grid', null, state.nodes.map((node) => nodeCard(node, byNode.get(node.id) ?? [])))),
    state.services.length <= mostServices && section('Services', serviceTable(state.services)),
  ];
}
