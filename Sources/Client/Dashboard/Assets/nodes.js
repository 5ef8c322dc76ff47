// One node: its charts, what took its resources, and what happened to it.
import { button } from './actions.js';
import { nodeCharts } from './charts.js';
import { h } from './dom.js';
import { timeline } from './lists.js';
import { dataTable, openTasks, tiles } from './placement.js';
import { problems } from './problems.js';
import { isDown, isStale, nodeStatus, state, usageOfNode, word } from './state.js';
import { badge, bytes, empty, heading, link, momentPath, percent, plural, section, table } from './widgets.js';

const coresOf = (node) => Number(node.description?.resources?.nanoCpus ?? 1e9) / 1e9;

const meter = (name, value, max, text) =>
  h(
    'div.meter',
    null,
    h('span', null, name),
    h('progress', { value: value ?? 0, max: max || 1, 'aria-label': name }),
    h('span', null, text),
  );

/** The present use of a node's CPU, memory and disks. In brief, it has only the fullest disk. */
export function meters(node, { isBrief = false } = {}) {
  if (isDown(node) || isStale()) return h('small', null, 'Its use is unknown.');
  const usage = usageOfNode(node);
  const busy = usage?.cpuPercent === undefined ? undefined : Math.min(100, usage.cpuPercent / coresOf(node));
  const { disks = [] } = state.view.disks?.find((report) => report.nodeId === node.id) ?? {};
  const freeShare = ({ freeBytes = 0, totalBytes }) => freeBytes / totalBytes;
  const fullest = disks.toSorted((one, other) => freeShare(one) - freeShare(other)).slice(0, 1);
  const of = (total) => (isBrief ? '' : ` of ${bytes(total)}`);
  const memory = usage ? `${bytes(usage.memoryBytes)}${of(usage.memoryLimitBytes)}` : '–';
  return [
    meter('CPU', busy, 100, percent(busy)),
    meter('Memory', usage?.memoryBytes, usage?.memoryLimitBytes, memory),
    (isBrief ? fullest : disks).map(({ directory, totalBytes, freeBytes = 0 }) =>
      h(
        'div.disk',
        null,
        meter('Disk', totalBytes - freeBytes, totalBytes, `${bytes(freeBytes)} free${of(totalBytes)}`),
        !isBrief && h('small', null, directory),
      ),
    ),
  ];
}

/** A manager's part in the quorum, if there are several. */
function membership(node) {
  const { servers = [], leaderId } = state.managers ?? {};
  const server = servers.length > 1 && !isStale() && servers.find(({ id }) => id === node.id);
  if (!server) return null;
  if (!server.healthy) return !isDown(node) && badge(['bad', 'unreachable']);
  return node.id === leaderId
    ? badge(['good', 'leader'])
    : word(server.suffrage) !== 'voter' && badge(['busy', 'learner']);
}

export const nodeBadges = (node) => [badge(nodeStatus(node)), membership(node)];

export function nodeFacts(node) {
  const parts = [node.roles.map(word).join(' and '), plural(coresOf(node), 'core'), node.description?.architecture];
  return h('small.facts', null, parts.filter(Boolean).join(' · '));
}

export function nodeButtons({ id, roles, availability }) {
  if (!roles.map(word).includes('worker')) return null;
  const isDrained = word(availability) === 'drain';
  return h('div.buttons', null, isDrained ? button('activate', id) : state.nodes.length > 1 && button('drain', id));
}

/** The stacks that ran on the node, the one with the most memory first. Each peak links to its moment. */
function shares(node, all) {
  const sum = (...values) => bytes(values.reduce((total, value) => total + Number(value ?? 0), 0));
  const memory = ({ total }) => Number(total.memoryPeakBytes ?? 0);
  const rows = all
    .toSorted((one, other) => memory(other) - memory(one))
    .map(({ name, isStack, total }) => {
      const kind = isStack ? 'stack' : 'service';
      const peak = (text, time) => link(kind, name, text, momentPath(kind, name, Date.parse(time)));
      const cpu = (value = 0) => percent(value / coresOf(node));
      return [
        link(kind, name),
        [`${cpu(total.cpuPercent)}, peak `, peak(cpu(total.cpuPeakPercent), total.cpuPeakAt)],
        [`${bytes(total.memoryBytes)}, peak `, peak(bytes(total.memoryPeakBytes), total.memoryPeakAt)],
        sum(total.networkReceivedBytes, total.networkSentBytes),
        sum(total.diskReadBytes, total.diskWrittenBytes),
      ];
    });
  return section('Used by', table(['Stack', 'CPU', 'Memory', 'Network', 'Disk traffic'], rows));
}

const verdicts = {
  serves: ['good', 'keeps serving'],
  moves: ['good', 'starts elsewhere'],
  'fails-over': ['warn', 'fails over'],
  'starts-empty': ['warn', 'starts without its data'],
  stops: ['bad', 'stops'],
};

/** What the loss of the node would do. What it would not touch is only counted. */
function loss({ keepsQuorum, effects = [] }) {
  const touched = effects.filter(({ verdict, reason, awaits }) => verdict !== 'serves' || reason || awaits);
  const rows = touched.map(({ kind, name, verdict, reason, advice, awaits, writesAtStake }) => {
    const details = [
      reason,
      writesAtStake && `about ${writesAtStake} of writes are at stake`,
      awaits && `it depends on ${awaits.join(', ')}, which would stop`,
    ];
    return [
      ['service', 'job'].includes(kind) ? link('service', name) : name,
      badge(
        kind === 'dashboard' && verdict === 'moves' ? ['warn', 'logins end'] : (verdicts[verdict] ?? ['bad', verdict]),
      ),
      [details.filter(Boolean).join('; '), advice && h('div', null, h('small', null, `Next: ${advice}`))],
    ];
  });
  const untouched = effects.length - touched.length;
  return section(
    'If this node is lost',
    !keepsQuorum && h('p', null, 'The managers then have no quorum: nothing can be changed or replaced.'),
    rows.length > 0 && table(['Name', 'Outcome', 'Details'], rows),
    h('p', null, rows.length > 0 ? `Not affected: ${untouched}.` : 'No service is affected.'),
  );
}

export function node(id) {
  const found = state.nodes.find((other) => other.id === id);
  if (!found) return [heading(id), empty('There is no such node.', 'warren node list')];
  const conditions = (state.status?.conditions ?? []).filter(
    ({ subject }) => subject.kind === 'node' && subject.name === id,
  );
  const isWorker = found.roles.map(word).includes('worker');
  const used = state.view.history?.shares ?? [];
  return [
    heading(id, nodeBadges(found), nodeFacts(found), nodeButtons(found)),
    h('div', null, conditions.length > 0 && problems(conditions)),
    isWorker && h('div.card.node', null, meters(found), tiles(openTasks().filter(({ nodeId }) => nodeId === id))),
    h('div', null, state.view.data?.length > 0 && section('Data and standbys', dataTable(state.view.data))),
    h('div', null, state.view.loss?.nodeId === id && !isDown(found) && loss(state.view.loss)),
    isWorker
      ? [nodeCharts(found), h('div', null, used.length > 0 && shares(found, used))]
      : empty('It runs no tasks, and so records no usage.'),
    section('Timeline', timeline(30)),
  ];
}
