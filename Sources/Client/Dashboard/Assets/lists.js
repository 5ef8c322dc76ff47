// Volumes, secrets, events and timelines.
import { h } from './dom.js';
import { state, word } from './state.js';
import {
  age, badge, bytes, clock, empty, filter, heading, link, matches, moment, notice, serviceLinks, span, table,
} from './widgets.js';

const mostRows = 300;

function list(title, notes, columns, rows, whenEmpty) {
  return [
    heading(title, h('div.buttons', null, filter('Filter'))), h('div', null, notes.map(notice)),
    rows.length ? table(columns, rows.slice(0, mostRows)) : state.view.filter ? empty('Nothing matches.') : whenEmpty,
    rows.length > mostRows && h('small', null, `The first ${mostRows} of ${rows.length}. Filter to see others.`),
  ];
}

function volumeStatus(volume) {
  if (volume.missing) return ['bad', 'data is missing'];
  if (volume.unknown) return ['warn', 'unknown to the cluster'];
  if (volume.superseded) return ['idle', 'superseded by a failover'];
  if (volume.transfer) return ['busy', `being ${volume.transfer.action}`];
  return volume.services ? ['good', 'in use'] : ['idle', 'unused'];
}

export function standby(status) {
  if (!status) return '–';
  const tone = { ok: status.failoverObstacle ? 'warn' : 'good', pending: 'busy', promoting: 'busy' }[status.state];
  const parts = [status.nodeId, status.age && `${span(parseFloat(status.age))} old`];
  if (!status.age || !['ok', 'old'].includes(status.state)) parts.push(status.state);
  const reason = status.reason ?? status.failoverObstacle;
  return h('div', { title: 'After a failover, writes since the last copy are lost.' },
    badge([tone ?? 'warn', parts.filter(Boolean).join(', ')]), reason && h('div', null, h('small', null, reason)));
}

export function volumes() {
  const answer = state.view.volumes;
  const copied = state.view.standbys?.volumes ?? [];
  const statuses = new Map(copied.map((volume) => [volume.id, volume.standbyStatus]));
  const all = [...answer?.volumes ?? [], ...copied.filter((volume) => volume.path)];
  const rows = all.filter((volume) => matches(volume.name, volume.nodeId, volume.services)).map((volume) => [
    volume.name, badge(volumeStatus(volume)), volume.nodeId ?? '–', serviceLinks(volume.services),
    volume.sizeBytes ? bytes(volume.sizeBytes) : '–', age(volume.lastBackupAt), standby(statuses.get(volume.id)),
    age(volume.meta?.createdAt),
  ]);
  const columns = ['Name', 'State', 'Node', 'Services', 'Size', 'Last backup', 'Standby', 'Created'];
  return list('Volumes', [state.failures.volumes ?? state.failures.standbys, ...answer?.notes ?? []], columns, rows,
    answer ? empty('No volumes yet. One is made when a service first mounts it:', 'warren service create db --image IMAGE --mount data:/data') : empty('Loading…'));
}

export function secrets() {
  const kind = (secret) => ({ config: 'config', registry: 'registry login' }[word(secret.kind)] ?? 'secret');
  const rows = state.secrets.filter((secret) => matches(secret.name, kind(secret), secret.services)).map((secret) => [
    secret.name, kind(secret), secret.version, serviceLinks(secret.services), age(secret.versionCreatedAt),
  ]);
  return list('Secrets', [state.failures.secrets], ['Name', 'Kind', 'Version', 'Services', 'Changed'], rows,
    empty('No secrets or configs yet. Their values are never shown here.', 'warren secret create NAME FILE'));
}

export function events() {
  const rows = (state.view.events ?? []).toReversed().map((event) => [
    `${new Date(event.at).toLocaleDateString()} ${clock(event.at)}`, word(event.kind), event.name ?? event.id, event.action, event.nodeId ?? '–',
    event.message ?? '–',
  ]);
  return list('Events', [state.failures.events], ['Time', 'Kind', 'Object', 'Event', 'Node', 'Message'], rows.filter((cells) => matches(...cells)),
    empty('No events yet. New ones appear here.'));
}

const alarming = new Set(['crashed', 'memory-kill', 'unhealthy', 'failed', 'rejected', 'down', 'degraded', 'disk-low']);

/** The last events of the view's feed, newest first. A crash loop is one entry, so that it hides nothing else. */
export function timeline(count) {
  const entries = [];
  for (const event of (state.view.events ?? []).toReversed()) {
    const same = alarming.has(event.action) && entries.slice(-3).find((other) => ['name', 'action', 'message'].every((key) => other[key] === event[key]));
    if (same) Object.assign(same, { times: same.times + 1, since: event.at });
    else if (entries.push({ ...event, times: 1 }) > count) break;
  }
  if (!entries.length) return empty(state.failures.events ?? 'Nothing has happened in the last week.');
  function subject({ kind, id, name = id, stack }) {
    if (word(kind) === 'stack' || stack) return link('stack', stack ?? id, name);
    return { cluster: 'the cluster', node: `node ${name}` }[word(kind)] ?? name;
  }
  const verb = ({ kind, action }) => (word(kind) === 'operation' && action === 'running' ? 'started' : action);
  return h('ol.card.timeline', null, entries.slice(0, count).map((entry) => h('li', null, h('time', null, moment(entry.at)),
    h('div', null, subject(entry), ' ', alarming.has(entry.action) ? badge(['bad', entry.action]) : verb(entry),
      entry.caller && ` by ${entry.caller}`, entry.times > 1 && ` ${entry.times} times since ${moment(entry.since)}`,
      entry.message && h('small', null, ` · ${entry.message}`)))));
}
