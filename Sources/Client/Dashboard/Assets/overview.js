// What is wrong now, the stacks, what happened lately, and the machines.
import { button } from './actions.js';
import { h } from './dom.js';
import { timeline } from './lists.js';
import { problems } from './problems.js';
import { noServices, serviceTable } from './services.js';
import { stackTable } from './stacks.js';
import { clusterFailure, groupBy, nodeStatus, stackOf, state, taskName, taskStatus, word } from './state.js';
import { age, badge, bytes, heading, path, percent, plural, section, symbols } from './widgets.js';

const [mostTiles, mostEvents, mostGaps] = [120, 8, 12];

function attention(isStale) {
  const { conditions = [], omitted = 0, incidents = [], failedWork = [] } = state.status ?? {};
  const card = (status, text) => h('div.card.health', null, badge(status), text);
  if (conditions.length) return problems(conditions, omitted);
  if (isStale) return card(['warn', 'Unknown'], 'The present state cannot be read.');
  if (state.failures.status) return card(['warn', 'Unknown'], state.failures.status);
  if (!state.status) return card(['busy', 'Loading'], '');
  const [last] = [...incidents, ...failedWork].sort((one, other) => Date.parse(other.lastAt) - Date.parse(one.lastAt));
  return card(['good', 'Healthy'], last ? `Nothing is wrong now. The last incident was in ${last.service ?? `the ${last.work}`}, ${age(last.lastAt)}.` : 'Nothing needs attention.');
}

function gaps(all) {
  return h('ul.card.problems.gaps', null,
    all.slice(0, mostGaps).map(({ summary, nextStep }) => h('li', null, h('div', null, summary, h('div', null, h('small', null, `Next: ${nextStep}`))))),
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

const meter = (name, value, max, text) =>
  h('div.meter', null, h('span', null, name), h('progress', { value: value ?? 0, max: max || 1, 'aria-label': name }), h('span', null, text));

function disks(node) {
  const { disks: all = [] } = state.view.disks?.find((report) => report.nodeId === node.id) ?? {};
  return all.map(({ directory, totalBytes, freeBytes = 0 }) =>
    h('div.disk', null, meter('Disk', totalBytes - freeBytes, totalBytes, `${bytes(freeBytes)} free of ${bytes(totalBytes)}`), h('small', null, directory)));
}

function tile(task) {
  const [tone, text] = taskStatus(task);
  const title = `${taskName(task)}: ${text}`;
  return h(`a.tile.${tone}`, { href: path('service', task.serviceName), title, 'aria-label': title }, h('b', null, symbols[tone]), taskName(task));
}

function nodeCard(node, tasks) {
  const usage = state.nodeUsage.get(node.id);
  const cores = Number(node.description?.resources?.nanoCpus ?? 1e9) / 1e9;
  const roles = node.roles.map(word);
  const isDrained = word(node.availability) === 'drain';
  const busy = usage?.cpuPercent === undefined ? undefined : Math.min(100, usage.cpuPercent / cores);
  const ordered = tasks.length > mostTiles ? tasks.toSorted((one, other) => (taskStatus(one)[0] === 'good') - (taskStatus(other)[0] === 'good')) : tasks;
  return h('article.card.node', null,
    h('div.heading', null, h('h3', null, node.id), badge(nodeStatus(node)),
      roles.includes('worker') && h('div.buttons', null, isDrained ? button('activate', node.id) : state.nodes.length > 1 && button('drain', node.id))),
    h('small', null, [roles.join(' and '), plural(cores, 'core'), node.description?.architecture].filter(Boolean).join(' · ')),
    roles.includes('worker') ? [
      meter('CPU', busy, 100, percent(busy)),
      meter('Memory', usage?.memoryBytes, usage?.memoryLimitBytes, usage ? `${bytes(usage.memoryBytes)} of ${bytes(usage.memoryLimitBytes)}` : '–'),
      disks(node),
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
    attention(isStale),
    !state.services.length && noServices(),
    stacks && section('Stacks', stacks),
    others.length > 0 && section('Services without a stack', serviceTable(others)),
    h('div.columns', null, section('Lately', timeline(mostEvents)), state.status?.gaps && section('Not protected', gaps(state.status.gaps))),
    section('Nodes', h('div.grid', null, state.nodes.map((node) => nodeCard(node, byNode.get(node.id) ?? [])))),
    state.managers?.servers?.length > 1 && section('Managers', managers(isStale)),
  ];
}
