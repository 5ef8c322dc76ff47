// What the page knows of the cluster, and the feeds that keep it current.
import { subscribe } from './server.js';

const historyLength = 150;
const listLength = 1000;

export const state = {
  isConnected: false, wasConnected: false, hasFailed: false,
  caller: { methods: [], actions: [] },
  /** Why this browser has no valid login; null while it has one, or needs none. */
  logout: null,
  /** Why the cluster has refused the context of 'warren dashboard'. */
  refusal: null,
  nodes: null, services: [], tasks: [], secrets: [], managers: null, status: null,
  nodeUsage: new Map(),
  /** Samples of the last five minutes: { at, services: Map }. */
  history: [],
  /** By part: why it could not be read. */
  failures: {},
  /** What belongs to the current view. */
  view: {},
};

let changed = () => {};
export const onChange = (listener) => { changed = listener; };
export function setView(values) {
  Object.assign(state.view, values);
  changed();
}

const byName = (rows) => new Map(rows.map((row) => [row.name, row]));

function append(list, item) {
  // Tasks are read side by side, so lines do not arrive in order.
  const time = Date.parse(item.at);
  const items = state.view[list] ??= [];
  items.splice(items.findLastIndex((other) => other.time <= time) + 1, 0, { ...item, time });
  if (items.length > listLength) items.shift();
}

const decode = (base64) => new TextDecoder().decode(Uint8Array.from(atob(base64 ?? ''), (character) => character.charCodeAt(0)));

const handlers = {
  caller: (caller) => Object.assign(state, { caller }),
  // The feed ends after this event. With a login, the next request says what the user can do.
  logout: ({ message }) => Object.assign(state, { refusal: state.caller.isBrowser ? null : message }),
  unauthorized({ message }) {
    Object.assign(state, { logout: message || 'this browser is not logged in', view: {} });
    unfollow();
  },
  objects: (objects) => Object.assign(state, objects),
  secrets: (secrets) => Object.assign(state, { secrets }),
  managers: (managers) => Object.assign(state, { managers }),
  status: (status) => Object.assign(state, { status }),
  usage({ nodes, services }) {
    state.nodeUsage = byName(nodes);
    state.history = [...state.history.slice(1 - historyLength), { at: Date.now(), services: byName(services) }];
  },
  peers: (peers) => setView({ peers }),
  volumes: (volumes) => setView({ volumes }),
  standbys: (standbys) => setView({ standbys }),
  backups: (backups) => setView({ backups }),
  hosts: (hosts) => setView({ hosts }),
  disks: (disks) => setView({ disks }),
  operations: (operations) => setView({ operations }),
  stack: (detail) => setView({ detail }),
  searched: () => setView({ hasSearched: true }),
  history: (history) => setView({ history }),
  service: (detail) => setView({ detail }),
  event: (event) => append('events', event),
  // Without terminal escape sequences.
  log: (entry) => append('logs', { ...entry, line: decode(entry.line).replace(/\x1b\[[0-9;?]*[A-Za-z]/g, '') }),
  failure: ({ part, message }) => { state.failures[part] = message; },
};

function handle(name, data) {
  delete state.failures[name];
  handlers[name]?.(data);
  changed();
}

// The functions that end the three feeds.
let cluster = null;
let view = null;
let recorded = null;

/** Follows the recorded usage of the last days. 0 days ends that. */
export function followHistory(days, feed) {
  recorded?.();
  delete state.failures.history;
  recorded = days ? subscribe(feed, handle) : null;
  setView({ days, historyFeed: feed, history: null });
}

export function unfollow() {
  for (const end of [cluster, view, recorded]) end?.();
  [cluster, view, recorded] = [null, null, null];
}

/** Follows the cluster, and the feed of a view. A hidden tab follows nothing: browsers allow six connections to a host. */
export function follow(feed) {
  if (document.hidden || state.logout) {
    unfollow();
    return;
  }
  view?.();
  recorded?.();
  cluster ??= subscribe('cluster', handle, {
    onopen: () => Object.assign(state, { isConnected: true, wasConnected: true }),
    onclose() {
      Object.assign(state, { isConnected: false, hasFailed: true });
      changed();
    },
  });
  if (state.view.days) recorded = subscribe(state.view.historyFeed, handle);
  view = feed && subscribe(feed, handle, {
    onopen() {
      for (const part of ['logs', 'events', 'service', 'stack']) delete state.failures[part];
      setView({ logs: [], events: [], hasSearched: false });
    },
  }) || null;
}

export const may = (method) => state.caller.methods.includes(method);
export const clusterFailure = () => state.failures.managers ?? state.failures.objects;
export const stackOf = (service) => service.spec.labels?.['com.docker.stack.namespace'];
export const findService = (name) => state.services.find((service) => service.spec.name === name);
export const servicesOf = (stack) => state.services.filter((service) => stackOf(service) === stack);
export const taskName = (task) =>
  `${task.serviceName}.${task.run ? `run-${task.id.slice(0, 6)}` : task.slot ?? task.nodeId ?? ''}`;
export const usageOf = (service) => state.history.at(-1)?.services.get(service.spec.name);

export function groupBy(items, key) {
  const groups = new Map();
  for (const item of items) (groups.get(key(item)) ?? groups.set(key(item), []).get(key(item))).push(item);
  return groups;
}

/** 'TASK_STATE_RUNNING' is 'running'. */
export const word = (value) => (value ?? '').split('_').at(-1).toLowerCase();

// A status is [tone, text]; the tones are good, busy, warn, bad and idle.

export function taskStatus({ status }) {
  const [phase, health] = [word(status.state), word(status.health?.state)];
  if (phase === 'running') return { unhealthy: ['bad', 'unhealthy'], starting: ['busy', 'not ready'] }[health] ?? ['good', phase];
  if (['failed', 'rejected', 'orphaned'].includes(phase)) return ['bad', phase];
  if (['pending', 'waiting'].includes(phase)) return ['warn', phase];
  return [['complete', 'shutdown'].includes(phase) ? 'idle' : 'busy', phase];
}

/** The worst condition of the service, or the outage of a node that it lacks replicas for. */
function fault({ spec, tally }) {
  const found = state.status?.conditions?.find(({ kind, subject, services }) => services?.includes(spec.name)
    && (subject.kind === 'service' || kind === 'node-down' && tally.running < tally.desired));
  return found && [word(found.severity) === 'critical' ? 'bad' : 'warn', found.kind.replaceAll('-', ' ')];
}

/** @param tasks the service's current tasks */
export function serviceStatus(service, tasks) {
  const { running, desired } = service.tally;
  const rollout = word(service.rollout?.state);
  const isRollback = word(service.rollout?.kind) === 'rollback';
  if (service.deleting) return ['idle', 'deleting'];
  if (rollout === 'paused') return ['bad', isRollback ? 'rollback paused' : 'update paused'];
  if (rollout === 'staged') return ['warn', 'awaits promotion'];
  if (rollout === 'running') return ['busy', isRollback ? 'rolling back' : 'updating'];
  if (service.waitingFor) return ['busy', `starts after ${service.waitingFor.join(', ')}`];
  const condition = fault(service);
  if (condition) return condition;
  if (service.control?.stopped) return ['idle', 'stopped'];
  if (service.spec.schedule) return service.scheduleState?.nextRunAt ? ['good', 'scheduled'] : ['idle', 'stopped'];
  if (tasks.length && tasks.every((task) => word(task.status.state) === 'complete')) return ['idle', 'completed'];
  if (running >= desired) return desired ? ['good', 'running'] : ['idle', 'stopped'];
  return ['busy', 'not ready'];
}

export function nodeStatus(node) {
  if (word(node.state) === 'down') return ['bad', 'down'];
  return word(node.availability) === 'drain' ? ['idle', 'drained'] : ['good', 'ready'];
}

/** The tasks that say how a service is: no one-off commands, and of a job only the newest run. */
export function tasksByService() {
  const groups = groupBy(state.tasks.filter(({ run }) => !run || run.job), (task) => task.serviceName);
  for (const [name, tasks] of groups) groups.set(name, tasks.filter((task) => !task.run || task === tasks[0]));
  return groups;
}
