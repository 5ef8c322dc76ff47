// The table of stacks, and one stack.
import { button } from './actions.js';
import { charts } from './charts.js';
import { h } from './dom.js';
import { timeline } from './lists.js';
import { dataTable, openTasks, tasksByNode } from './placement.js';
import { problems } from './problems.js';
import { imageStatus, lines, logsLink, mounts, mountText, networks, ports, rollout, serviceTable } from './services.js';
import { groupBy, may, memoryOf, serviceStatus, servicesOf, stackOf, state, tasksByService, usageOf, word } from './state.js';
import { age, badge, bytes, empty, facts, heading, joined, link, moment, momentPath, notice, pending, plural, section, table } from './widgets.js';

const worstFirst = ['bad', 'warn', 'busy', 'idle', 'good'];
// SSH, mail, DNS, brokers and databases: a browser cannot open these.
const otherProtocols = new Set([22, 25, 53, 143, 465, 587, 993, 1883, 3306, 5432, 5672, 6379, 11211, 27017]);
const [mostLinks, mostEvents] = [4, 30];

const distinct = (items) => [...new Set(items)];
const isOfDrill = (service) => service.spec.labels['io.warren.drill'] === stackOf(service);
const isSkipped = (name) => state.status?.skippedStacks?.some((stack) => stack.name === name && stack.resume);
const shortName = (service) => service.spec.name.replace(`${stackOf(service)}_`, '');

/** The state of the stack's worst service. Jobs that have completed, and tools that were never started, do not count. */
function stackStatus(services) {
  const all = services.map((service) => ({ service, status: serviceStatus(service) }));
  const servers = all.filter(({ status }) => !['completed', 'not started'].includes(status[1]));
  const [worst = all[0]] = servers.toSorted((one, other) => worstFirst.indexOf(one.status[0]) - worstFirst.indexOf(other.status[0]));
  const [tone, text] = worst.status;
  if (tone === 'good') return [tone, 'running'];
  return [tone, servers.every(({ status }) => status[1] === text) ? text : `${shortName(worst.service)}: ${text}`];
}

/** The URLs of a service's host names, or else of its published ports. Each is built here, so it is http or https. */
function urls(service, tasks) {
  const { spec } = service;
  const names = (state.view.hosts ?? []).filter((host) => host.service === spec.name && /^[a-z0-9.-]+$/.test(host.name));
  if (names.length) return names.map(({ name }) => `${spec.http?.some(({ host }) => host === name) ? 'http' : 'https'}://${name}`);
  const node = state.nodes.find(({ id }) => id === tasks.get(spec.name)?.find((task) => !task.nodeDown)?.nodeId);
  const isOnlyNode = state.nodes.length === 1;
  return (spec.task.ports ?? []).filter((port) => word(port.protocol) !== 'udp' && !otherProtocols.has(port.containerPort)).flatMap((port) => {
    const host = port.hostIp && port.hostIp !== '0.0.0.0' ? port.hostIp
      : isOnlyNode || port.mesh ? location.hostname : node?.description?.underlay?.addresses?.[0];
    const isReachable = port.hostPort && /^[a-z0-9.-]+$/.test(host ?? '') && !(port.hostIp ?? '').startsWith('127.');
    return isReachable ? [`${[443, 8443].includes(port.containerPort) ? 'https' : 'http'}://${host}:${port.hostPort}`] : [];
  });
}

function links(services, tasks) {
  const all = distinct(services.flatMap((service) => urls(service, tasks))).slice(0, mostLinks);
  return joined(all.map((url) => h('a', { href: url, target: '_blank', rel: 'noreferrer' }, url.replace(/^https?:\/\//, ''))));
}

const backupEntries = (destination, name) => (destination.entries ?? []).filter((entry) => entry.stack === name && entry.state !== 'excluded');
const leftOut = (name) => [...new Map((state.view.backups ?? []).flatMap((destination) => destination.entries ?? [])
  .filter((entry) => entry.stack === name && entry.leftOut).map((entry) => [entry.name, entry])).values()];
const outcome = (failure, time) => (failure ? badge(['bad', failure]) : time ? age(time) : 'never');

/** The age of the oldest of the stack's volumes at one destination. */
function lastBackup(entries) {
  if (entries.some((entry) => entry.state === 'running')) return badge(['busy', 'running']);
  const failed = entries.find((entry) => ['failed', 'incomplete', 'overdue'].includes(entry.state));
  return outcome(failed?.state, entries.map((entry) => entry.record?.succeededAt ?? '').sort()[0]);
}

export function stackTable() {
  const tasks = tasksByService();
  const stacks = [...groupBy(state.services.filter((service) => stackOf(service) && !isOfDrill(service)), stackOf)].sort(([one], [other]) => one.localeCompare(other));
  const backups = (name) => (state.view.backups ?? []).map((destination) => backupEntries(destination, name)).filter((entries) => entries.length);
  const news = (services) => services.filter(imageStatus).map((service) => {
    const [tone, text] = imageStatus(service);
    return h('div', null, badge([tone, `${shortName(service)}: ${text.replace('available: ', '')}`]));
  });
  const seesBackups = may('ListBackups');
  return stacks.length > 0 && table(['Stack', 'State', 'Links', seesBackups && 'Last backup', 'New images', 'Memory'].filter(Boolean), stacks.map(([name, services]) => [
    link('stack', name), [badge(stackStatus(services)), isSkipped(name) && [' ', badge(['warn', 'git paused'])]],
    links(services, tasks),
    seesBackups && joined(backups(name).map(lastBackup).concat(leftOut(name).length ? badge(['warn', `${leftOut(name).length} left out`]) : [])),
    news(services).length ? news(services) : h('small.calm', null, services.some(({ imageCheck }) => word(imageCheck?.state) === 'current') ? 'none' : 'not checked'),
    services.some(usageOf) ? bytes(services.reduce((sum, service) => sum + memoryOf(usageOf(service)), 0)) : '–',
  ].filter((cell) => cell !== false)));
}

/** The last backup, check and drill at each destination. */
function protection(name, services) {
  const rows = state.view.backups.filter((destination) => backupEntries(destination, name).length).map((status) => {
    const { destination, check = {}, drills = [] } = status;
    const drill = drills.find((entry) => entry.stack === name);
    return [
      destination.name, lastBackup(backupEntries(status, name)),
      outcome(check.damage ? 'damaged' : check.error && 'failed', check.succeededAt),
      outcome(drill?.reason ? 'failed' : drill?.record?.incomplete && 'in part', drill?.record?.succeededAt),
    ];
  });
  const writes = (service) =>
    [...mounts(service, 'volume'), ...mounts(service, 'bind')].some((mount) => !mount.readOnly);
  const hasData = services.some(writes) || state.view.data?.some((volume) => !volume.path);
  return [
    rows.length ? table(['Backup', 'Last backup', 'Last check', 'Last drill'], rows)
      : hasData ? empty('No backup covers its data.', 'warren status')
      : h('p', null, 'It writes to no volume or path, so it has nothing to back up.'),
    leftOut(name).length > 0 && table(['Not backed up', 'Reason'], leftOut(name).map((entry) => [entry.name, entry.reason])),
  ];
}

/** The latest update, restore or drill, while it runs and for a day afterwards. */
function operation({ kind, subject, state: phase, meta, progress, doneBytes, totalBytes, error, update, findings = [] }) {
  const isRunning = ['running', 'cancelling'].includes(word(phase));
  if (!isRunning && Date.now() - Date.parse(meta.updatedAt) > 86_400_000) return null;
  const title = { OPERATION_KIND_UPDATE_STACK: 'Update', OPERATION_KIND_RESTORE_BACKUP: 'Restore' }[kind] ?? 'Drill';
  const isWithoutNews = word(phase) === 'succeeded' && word(update?.source) === 'tags' && !update.changes;
  return h('div.card.rollout.operation', null,
    h('div.heading', null, h('strong', null, title), badge([isRunning ? 'busy' : error ? 'bad' : 'good', word(phase)]),
      h('small', null, `began ${age(meta.createdAt)}`)),
    isRunning && [h('progress', { value: totalBytes && (doneBytes ?? 0), max: totalBytes, 'aria-label': title }), h('small', null, progress)],
    isWithoutNews && h('p', null, 'No new image was found; nothing was changed.'), error && h('p', null, error),
    update?.lastLines && h('small', null, 'Its last lines may hold data, so only the command line shows them: ', h('code', null, `warren stack update ${subject}`)),
    findings.slice(-5).map(({ text }) => h('small', null, text)));
}

function crash({ service, exit }) {
  return h('div.card.rollout.crash', null,
    h('div', null, h('strong', null, link('service', service)), ' failed ', h('a', { href: momentPath('service', service, exit.at) }, age(exit.at)), `: ${exit.reason}.`, exit.lastLines && ' Its last lines:'),
    exit.lastLines && h('pre', null, exit.lastLines.join('\n')));
}

function gitPause({ follow, resume } = {}) {
  return resume && h('p.notice.paused', null,
    h('strong', null, `Pushes to git are not deployed (${follow}).`), `\nTo resume: ${resume}`);
}

function deployTable(deploys) {
  const changes = ({ changes: objects = [], changedKeys = {} }) =>
    objects.map(({ name }) => h('div', null, name, changedKeys[name] && h('small', null, `: ${changedKeys[name]}`)));
  return table(['Deploy', 'Made', 'By', 'Commit', 'Changes'], deploys.map((deploy, index) => [
    [`${deploy.number} `, deploy.failed ? badge(['bad', 'failed']) : index === 0 && badge(['good', 'current'])],
    moment(deploy.meta.createdAt), deploy.caller ?? '–', deploy.commit ? h('code', null, deploy.commit) : '–',
    [deploy.restores && h('div', null, `Rollback to deploy ${deploy.restores}`), changes(deploy)],
  ]));
}

function buttons(name, services) {
  const deploys = state.view.detail?.deploys ?? [];
  const [current] = deploys;
  const started = services.filter((service) => service.state?.text !== 'not started');
  const isStopped = (service) => service.control?.stopped;
  return h('div.buttons', null, logsLink('stack-logs', name),
    (started.length ? started : services).some(isStopped) && button('start-stack', name),
    !services.every(isStopped) && [button('stop-stack', name), button('restart-stack', name), button('check-stack', name), button('update-stack', name)],
    current?.previous && button('rollback-stack', name, current.number, `to deploy ${current.previous}`),
    deploys.some((deploy) => deploy.checkpoint) && button('rollback-data-stack', name, current.number),
    state.view.backups?.length > 0 && button('backup-stack', name));
}

export function stack(name) {
  const services = servicesOf(name);
  if (!services.length) return [heading(name), empty('There is no such stack.', 'warren stack list')];
  const tasks = tasksByService();
  const { detail, operations = [], data = [] } = state.view;
  const placed = openTasks().filter((task) => services.some(({ spec }) => spec.name === task.serviceName));
  const conditions = (state.status?.conditions ?? []).filter((condition) => condition.stacks?.includes(name));
  const commit = detail?.commit;
  const kept = (detail?.crashes ?? []).filter(({ exit }) => Date.now() - Date.parse(exit.at) < 7 * 86_400_000);
  // A task keeps only its last exit, so after a restart only the events have the crash.
  const recorded = new Map((state.view.events ?? []).filter(({ action, services: [service] = [] }) => action === 'crashed' && service)
    .map(({ services: [service], at, message }) => [service, { service, exit: { at, reason: message } }]));
  const crashes = [...kept, ...[...recorded.values()].filter(({ service }) => !kept.some((found) => found.service === service))];
  return [
    heading(name, badge(stackStatus(services)), h('small', null, plural(services.length, 'service')), buttons(name, services)),
    h('div.cards', null, notice(!state.failures.managers && state.failures.stack), conditions.length > 0 && problems(conditions),
      gitPause(detail?.summary), operations.map(operation), crashes.map(crash),
      services.map((service) => rollout(service, { showsLines: !kept.some((found) => found.service === service.spec.name) }))),
    section('Services', serviceTable(services)),
    h('div', null, (placed.length > 0 || data.length > 0) && section('Where it runs',
      placed.length > 0 && tasksByNode(placed), data.length > 0 && dataTable(data))),
    charts(services, 'stack', name),
    section('Timeline', timeline(mostEvents)),
    section('Deploys', detail ? deployTable(detail.deploys) : pending('stack')),
    may('ListBackups') && section('Protection', state.view.backups ? protection(name, services) : pending('backups')),
    section('Resources', facts([
      ['Links', links(services, tasks)], ['Ports', joined(services.flatMap(ports))], ['Networks', joined(distinct(services.flatMap(networks)))],
      ['Mounts', lines(services.flatMap((service) => [...mounts(service, 'volume'), ...mounts(service, 'bind')].map((mount) => `${shortName(service)}: ${mountText(mount)}`)))],
      ['Commit', commit ? h('code', null, commit) : '–'], ['From git', detail?.summary.follow ?? '–'],
    ])),
  ];
}
