// What the page knows of the cluster, and the feeds that keep it current.

const historyLength = 150;
const listLength = 1000;

export const state = {
  isConnected: false, wasConnected: false, readOnly: true,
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
  settings: (settings) => Object.assign(state, settings),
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
  history: (history) => setView({ history }),
  service: (detail) => setView({ detail }),
  event: (event) => append('events', event),
  // Without terminal escape sequences.
  log: (entry) => append('logs', { ...entry, line: decode(entry.line).replace(/\x1b\[[0-9;?]*[A-Za-z]/g, '') }),
  failure: ({ part, message }) => { state.failures[part] = message; },
};

function subscribe(path) {
  const source = new EventSource(`feeds/${path}`);
  for (const [name, handle] of Object.entries(handlers)) {
    source.addEventListener(name, (event) => {
      delete state.failures[name];
      handle(JSON.parse(event.data));
      changed();
    });
  }
  return source;
}

let cluster = null;
let view = null;
let recorded = null;

/** Follows the recorded usage of the last days. 0 days ends that. */
export function followHistory(days, feed) {
  recorded?.close();
  delete state.failures.history;
  recorded = days ? subscribe(feed) : null;
  setView({ days, historyFeed: feed, history: null });
}

/** Follows the cluster, and the feed of a view. A hidden tab follows nothing: browsers allow six connections to a host. */
export function follow(feed) {
  view?.close();
  recorded?.close();
  if (document.hidden) {
    cluster?.close();
    cluster = null;
    return;
  }
  if (!cluster) {
    cluster = subscribe('cluster');
    cluster.onopen = () => Object.assign(state, { isConnected: true, wasConnected: true });
    cluster.onerror = () => {
      state.isConnected = false;
      changed();
    };
  }
  if (state.view.days) recorded = subscribe(state.view.historyFeed);
  if (!feed) return;
  view = subscribe(feed);
  view.onopen = () => {
    for (const part of ['logs', 'events', 'service']) delete state.failures[part];
    setView({ logs: [], events: [] });
  };
}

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
