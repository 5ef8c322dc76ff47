// The list of services, and one service.
import { button } from './actions.js';
import { charts } from './charts.js';
import { h } from './dom.js';
import { findService, memoryOf, serviceStatus, stackOf, state, taskName, taskStatus, usageOf, word } from './state.js';
import { age, badge, bytes, empty, facts, filter, heading, joined, link, matches, moment, notice, path, pending, percent, plural, section, table } from './widgets.js';

const mostRows = 200;

const mostPorts = 32;
const portText = (port) =>
  `${port.hostPort ?? 'auto'}→${port.containerPort}${word(port.protocol) === 'udp' ? '/udp' : ''}${port.mesh ? ' (mesh)' : ''}`;
export const ports = ({ spec: { task: { ports: all = [] } } }) =>
  all.slice(0, mostPorts).map(portText).concat(all.length > mostPorts ? `${all.length - mostPorts} more` : []);
export const mounts = ({ spec }, kind) => (spec.task.container.mounts ?? []).filter((mount) => word(mount.kind) === kind);
export const mountText = (mount) => `${mount.source ?? 'anonymous'} at ${mount.target}${mount.readOnly ? ' (read-only)' : ''}`;
export const lines = (texts) => (texts.length ? texts.map((text) => h('div', null, text)) : '–');
export const logsLink = (view, name) => h('a.button', { href: path(view, name) }, 'Logs');
const nextRun = ({ scheduleState }) => scheduleState?.nextRunAt && moment(scheduleState.nextRunAt);

/** What the last check of the service's image found, as a status; false if there is nothing to say. */
export function imageStatus({ imageCheck: check = {}, newImageTried }) {
  const image = newImageTried ? 'new image, tried before' : 'new image';
  const news = [check.newSince && image, check.newerTag, check.newerMajorTag].filter(Boolean).join(', ');
  if (check.failure) return ['bad', 'update failed'];
  if (news) return ['warn', `available: ${news}`];
  return word(check.state) === 'unknown' && (check.problem ? ['warn', 'check failed'] : ['unknown', 'tags not listed']);
}

function image(service) {
  const { spec, imageCheck: check } = service;
  const status = imageStatus(service);
  if (!status) return spec.task.container.image;
  const reason = check.problem ?? check.tagProblem;
  return h('span', { title: `Checked ${age(check.checkedAt)}` }, `${spec.task.container.image} `, badge(status),
    reason && h('div', null, h('small', null, reason)));
}

const trouble = ({ crashing, unknown }) =>
  `${crashing ? `, ${crashing} crashing` : ''}${unknown ? `, ${unknown} unknown` : ''}`;

export function networks({ spec }) {
  const mode = word(spec.task.network);
  return ['host', 'none'].includes(mode) ? [mode] : spec.task.networks?.map((network) => network.name) ?? ['default'];
}

export const noServices = () => empty('No services yet. Deploy a Compose file:', 'warren stack deploy -c compose.yaml NAME');

export function serviceTable(services) {
  if (!state.services.length) return noServices();
  if (!services.length) return empty('No service matches.');
  const rows = services.slice(0, mostRows).map((service) => [
    link('service', service.spec.name), stackOf(service) ? link('stack', stackOf(service)) : '–',
    badge(serviceStatus(service)),
    nextRun(service) ? `next run ${nextRun(service)}`
      : `${service.tally.running}/${service.tally.desired}${trouble(service.tally)}`,
    image(service), joined(ports(service)), percent(usageOf(service)?.cpuPercent),
    usageOf(service) ? bytes(memoryOf(usageOf(service))) : '–',
  ]);
  return [
    table(['Service', 'Stack', 'State', 'Replicas', 'Image', 'Ports', 'CPU', 'Memory'], rows),
    services.length > mostRows && h('small', null, `The first ${mostRows} of ${services.length}. Filter to see others.`),
  ];
}

export const serviceList = () => [
  heading('Services', h('div.buttons', null, filter('Filter'))),
  serviceTable(state.services.filter(({ spec }) => matches(spec.name, spec.task.container.image))),
];

export function rollout(service, { showsLines = true } = {}) {
  const { rollout: change, tally, spec } = service;
  const phase = word(change?.state);
  if (!['running', 'paused', 'staged'].includes(phase)) return null;
  const verb = word(change.kind) === 'rollback' ? 'Rollback' : 'Update';
  return h('div.card.rollout', null,
    h('div.heading', null, h('strong', null, `${verb} of ${spec.name} from revision ${change.fromRevision} to ${change.toRevision}`),
      h('div.buttons', null, phase === 'staged' && button('promote', spec.name))),
    h('progress', { value: tally.updated ?? 0, max: tally.desired || 1, 'aria-label': 'Updated tasks' }),
    h('small', null, `${tally.updated ?? 0} of ${plural(tally.desired, 'task')} updated · ${phase} · began ${age(change.startedAt)}`),
    change.message && h('p', null, change.message), showsLines && change.lastLines && h('pre', null, change.lastLines.join('\n')));
}

const nodeLink = ({ nodeId }) => (nodeId ? link('node', nodeId) : '–');

function taskTable(tasks) {
  if (!tasks.length) return empty('It has no tasks.');
  const isCurrent = (task) => word(task.desiredState) === 'running';
  const shown = [...tasks.filter(isCurrent).slice(0, mostRows), ...tasks.filter((task) => !isCurrent(task)).slice(0, 5)];
  return table(['Task', 'State', 'Node', 'Revision', 'Address', 'Restarts', 'Since', 'Message'], shown.map((task) => [
    isCurrent(task) ? taskName(task) : h('small', null, `${taskName(task)} (old)`), badge(taskStatus(task)),
      nodeLink(task), task.revision,
    task.address ?? task.status.address ?? '–', task.status.attempt ?? 0, age(task.status.since),
    task.nodeDown ? `node ${task.nodeId} is down; its last report was "${word(task.status.state)}"`
      : task.status.message ?? task.status.health?.output ?? task.status.postStartFailure
      ?? task.status.warnings?.join('; ') ?? task.volumeNote
      ?? (task.status.lastExit ? `last exit ${age(task.status.lastExit.at)}: ${task.status.lastExit.reason}` : '–'),
  ]));
}

function runTable(runs) {
  if (!runs.length) return empty('It has not run yet.');
  const occasion = ({ job, scheduledAt }) => (scheduledAt ? moment(scheduledAt) : job ? 'by hand' : 'one-off command');
  return table(['Run', 'Started', 'State', 'Node', 'Since', 'Message'], runs.map((task) => [
    taskName(task), occasion(task.run), badge(taskStatus(task)), nodeLink(task), age(task.status.since),
    task.status.message ?? '–',
  ]));
}

function scheduleFacts(job) {
  const { expression, timeZone = 'UTC', timeout = 'none' } = job.spec.schedule;
  return facts([['Times', `${expression} (${timeZone})`], ['Next run', nextRun(job) ?? '–'], ['Timeout', timeout]]);
}

// A container in a crash loop runs for moments, so the lines of its last exit stay for a minute.
function failureLines({ status }) {
  if (word(status.state) === 'complete') return null;
  if (word(status.state) !== 'running') return status.lastExit?.lastLines;
  if (word(status.health?.state) === 'unhealthy') return status.health.lastLines;
  return Date.now() - Date.parse(status.since) < 60_000 ? status.lastExit?.lastLines : null;
}

function lastLines(tasks) {
  const current = tasks.filter((task) => !task.run && word(task.desiredState) === 'running');
  const failing = (current.length ? current : tasks.filter((task) => task.run?.job).slice(0, 1)).find(failureLines);
  return failing && section(`Last lines of ${taskName(failing)}`, h('pre', null, failureLines(failing).join('\n')));
}

function revisionTable(service, revisions) {
  return table(['Revision', 'Made', 'Differences from the one before', 'Action'], revisions.map(({ number, madeAt, changes }, index) => [
    number, age(madeAt), changes.length ? h('pre', null, changes.join('\n')) : index === revisions.length - 1 ? 'The oldest one kept.' : 'None that is shown: a restart, or a hidden value.',
    `${number}` === service.revision ? badge(['good', 'current']) : button('rollback', service.spec.name, number, `to revision ${number}`),
  ]));
}

export function service(name) {
  const found = findService(name);
  if (!found) return [heading(name), empty('There is no such service.', 'warren service list')];
  const { spec, tally } = found;
  const { detail } = state.view;
  const everywhere = spec.global ? ', one on each node' : '';
  const runs = detail?.tasks.filter((task) => task.run) ?? [];
  return [
    heading(name, badge(serviceStatus(found)), h('div.buttons', null,
      logsLink('logs', name), !spec.schedule && spec.replicated && button('scale', name, spec.replicated.replicas ?? 0),
      button(found.control?.stopped ? 'start' : 'stop', name),
      !spec.schedule && (button('restart', name) || button('restart-containers', name)),
      found.rollout && button('rollback', name))),
    h('div', null, notice(!state.failures.managers && state.failures.service), rollout(found),
      detail && lastLines(detail.tasks)),
    charts([found], 'service', name),
    spec.schedule ? section('Schedule', scheduleFacts(found))
      : section('Tasks', detail ? taskTable(detail.tasks.filter((task) => !task.run)) : pending('service')),
    detail && (spec.schedule || runs.length > 0) && section('Runs', runTable(runs)),
    section('Configuration', facts([
      ['Image', image(found)], ['Replicas', `${tally.running} of ${tally.desired} running${trouble(tally)}${everywhere}`],
      ['Stack', stackOf(found) ? link('stack', stackOf(found)) : '–'], ['Ports', joined(ports(found))], ['Networks', joined(networks(found))],
      ['Virtual IP', found.virtualIp ?? '–'], ['Volumes', lines([...mounts(found, 'volume'), ...mounts(found, 'bind')].map(mountText))],
      ['Labels', lines(Object.entries(spec.labels ?? {}).map((pair) => pair.join('=')))],
    ])),
    section('Revisions', detail ? revisionTable(found, detail.revisions) : pending('service')),
  ];
}
