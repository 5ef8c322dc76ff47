// What the page knows of the cluster, and the feeds that keep it current.
import { subscribe } from './server.js';

const historyLength = 150;
const listLength = 1000;

export const state = {
  isConnected: false, wasConnected: false, hasFailed: false,
  /** When the cluster's state was last known to be current. */
  currentAt: null,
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
  data: (data) => setView({ data }),
  backups: (backups) => setView({ backups }),
  hosts: (hosts) => setView({ hosts }),
  disks: (disks) => setView({ disks }),
  loss: (loss) => setView({ loss }),
  operations: (operations) => setView({ operations }),
  stack: (detail) => setView({ detail }),
  history: (history) => setView({ history }),
  service: (detail) => setView({ detail }),
  events: (events) => setView({ events }),
  event: (event) => setView({ events: [...(state.view.events ?? []).slice(1 - listLength), event] }),
  failure: ({ part, message }) => { state.failures[part] = message; },
};

/** Takes an event of a feed. */
export function receive(name, data) {
  delete state.failures[name];
  handlers[name]?.(data);
  if (!isStale()) state.currentAt = Date.now();
  changed();
}

/** The functions that end the open feeds, by their paths. */
const feeds = new Map();

export function unfollow() {
  for (const end of feeds.values()) end();
  feeds.clear();
}

const clusterOptions = {
  onopen: () => Object.assign(state, { isConnected: true, wasConnected: true }),
  onclose() {
    Object.assign(state, { isConnected: false, hasFailed: true });
    changed();
  },
};

/** Follows the cluster, and these feeds. A hidden tab follows nothing: browsers allow six connections to a host. */
export function follow(paths) {
  const wanted = document.hidden || state.logout ? [] : ['cluster', ...paths];
  if (!wanted.length) state.isConnected = false;
  for (const [path, end] of feeds) {
    if (wanted.includes(path)) continue;
    end();
    feeds.delete(path);
  }
  for (const path of wanted) if (!feeds.has(path)) feeds.set(path, subscribe(path, receive, path === 'cluster' ? clusterOptions : {}));
}

export function leaveView() {
  state.view = {};
  for (const part of ['logs', 'events', 'history', 'service', 'stack', 'data']) delete state.failures[part];
  follow([]);
}

export const may = (method) => state.caller.methods.includes(method);
export const clusterFailure = () => state.failures.managers ?? state.failures.objects;
/** Whether the page has only the last known state. */
export const isStale = () => !state.isConnected || Boolean(clusterFailure() ?? state.refusal);
export const stackOf = (service) => service.spec.labels?.['com.docker.stack.namespace'];
export const findService = (name) => state.services.find((service) => service.spec.name === name);
export const servicesOf = (stack) => state.services.filter((service) => stackOf(service) === stack);
export const taskName = (task) =>
  `${task.serviceName}.${task.run ? `run-${task.id.slice(0, 6)}` : task.slot ?? task.nodeId ?? ''}`;
const hasUsage = () => !isStale() && !state.failures.usage;
export const usageOfNode = (node) => (hasUsage() && !isDown(node) ? state.nodeUsage.get(node.id) : undefined);
export const usageOf = (service) => (hasUsage() ? state.history.at(-1)?.services.get(service.spec.name) : undefined);
export const memoryOf = (usage) => Math.max(0, Number(usage?.memoryBytes ?? 0) - Number(usage?.cacheBytes ?? 0));

export function groupBy(items, key) {
  const groups = new Map();
  for (const item of items) (groups.get(key(item)) ?? groups.set(key(item), []).get(key(item))).push(item);
  return groups;
}

/** 'TASK_STATE_RUNNING' is 'running'. */
export const word = (value) => (value ?? '').split('_').at(-1).toLowerCase();

// A status is [tone, text]; the tones are good, busy, warn, bad, idle and unknown.

export function taskStatus({ status, nodeDown }) {
  if (nodeDown) return ['unknown', 'unknown'];
  const [phase, health] = [word(status.state), word(status.health?.state)];
  if (phase === 'running') return { unhealthy: ['bad', 'unhealthy'], starting: ['busy', 'not ready'] }[health] ?? ['good', phase];
  if (['failed', 'rejected', 'orphaned'].includes(phase)) return ['bad', phase];
  if (['pending', 'waiting'].includes(phase)) return ['warn', phase];
  return [['complete', 'shutdown'].includes(phase) ? 'idle' : 'busy', phase];
}

/** The worst condition of the service, or else the state that the managers give it. */
export function serviceStatus({ spec, state: own }) {
  const found = state.status?.conditions?.find(({ subject }) => subject.kind === 'service' && subject.name === spec.name);
  if (found) return [word(found.severity) === 'critical' ? 'bad' : 'warn', found.kind.replaceAll('-', ' ')];
  return [word(own.level).replace('warning', 'warn'), own.text];
}

export const isDown = (node) => word(node.state) === 'down';

export function nodeStatus(node) {
  if (isDown(node)) return ['bad', 'down'];
  return word(node.availability) === 'drain' ? ['idle', 'drained'] : ['good', 'ready'];
}

/** The tasks that say how a service is: no one-off commands, and of a job only the newest run. */
export function tasksByService() {
  const groups = groupBy(state.tasks.filter(({ run }) => !run || run.job), (task) => task.serviceName);
  for (const [name, tasks] of groups) groups.set(name, tasks.filter((task) => !task.run || task === tasks[0]));
  return groups;
}
