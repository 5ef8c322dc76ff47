// Volumes, secrets, events and timelines.
import { chosenDays, rangeButtons } from './charts.js';
import { h } from './dom.js';
import { setView, state, word } from './state.js';
import {
  age, badge, bytes, clock, empty, filter, heading, link, matches, momentPath, notice, pending, serviceLinks, shortMoment, span, table,
} from './widgets.js';

const mostRows = 300;

function list(title, notes, columns, rows, whenEmpty, controls) {
  return [
    heading(title, h('div.buttons', null, controls, filter('Filter'))), h('div', null, notes.map(notice)),
    rows.length ? table(columns, rows.slice(0, mostRows)) : state.view.filter ? empty('Nothing matches.') : whenEmpty,
    rows.length > mostRows && h('small', null, `The first ${mostRows} of ${rows.length}. Filter to see others.`),
  ];
}

export const volumeName = ({ name, path, origin }) =>
  (origin?.path && path ? `${origin.path} of ${origin.project}` : path ?? name);

export function volumeStatus(volume) {
  if (volume.nodeDown) return ['unknown', 'node down'];
  if (volume.missing) return ['bad', 'data is missing'];
  if (volume.unknown) return ['warn', 'unknown to the cluster'];
  if (volume.superseded) return ['idle', 'superseded by a failover'];
  if (volume.transfer) return ['busy', `being ${volume.transfer.action}`];
  return volume.services ? ['good', 'in use'] : ['idle', 'unused'];
}

export function standby(status) {
  if (!status) return '–';
  const tone = { ok: status.failoverObstacle ? 'warn' : 'good', pending: 'busy', promoting: 'busy' }[status.state];
  const parts = [status.nodeId, status.inSync ? 'in sync' : status.age && `${span(parseFloat(status.age))} old`];
  if (status.walLag && !status.inSync) parts.push(`log ${parseFloat(parseFloat(status.walLag).toFixed(1))} s behind`);
  if (!status.age || !['ok', 'old'].includes(status.state)) parts.push(status.state);
  const reason = status.reason ?? status.failoverObstacle ?? status.walProblem ?? status.asyncReason;
  const title = status.inSync ? 'A failover loses no commit.' : 'After a failover, writes since the last copy are lost.';
  return h('div', { title },
    badge([tone ?? 'warn', parts.filter(Boolean).join(', ')]), reason && h('div', null, h('small', null, reason)));
}

export function volumes() {
  const answer = state.view.volumes;
  const statuses = new Map(state.view.data?.map((volume) => [volume.id, volume.standbyStatus]));
  const isFound = (volume) => matches(volumeName(volume), volume.nodeId, volume.services);
  const rows = (answer?.volumes ?? []).filter(isFound).map((volume) => [
    volumeName(volume), badge(volumeStatus(volume)), volume.nodeId ? link('node', volume.nodeId) : '–',
    serviceLinks(volume.services),
    volume.sizeBytes ? bytes(volume.sizeBytes) : '–', age(volume.lastBackupAt), standby(statuses.get(volume.id)),
    age(volume.meta?.createdAt),
  ]);
  const columns = ['Name', 'State', 'Node', 'Services', 'Size', 'Last backup', 'Standby', 'Created'];
  return list('Volumes', [state.failures.volumes ?? state.failures.data, ...answer?.notes ?? []], columns, rows,
    answer ? empty('No volumes yet. One is made when a service first mounts it:', 'warren service create db --image IMAGE --mount data:/data') : pending('volumes'));
}

export function secrets() {
  const kind = (secret) => ({ config: 'config', registry: 'registry login' }[word(secret.kind)] ?? 'secret');
  const rows = state.secrets.filter((secret) => matches(secret.name, kind(secret), secret.services)).map((secret) => [
    secret.name, kind(secret), secret.version, serviceLinks(secret.services), age(secret.versionCreatedAt),
  ]);
  return list('Secrets', [state.failures.secrets], ['Name', 'Kind', 'Version', 'Services', 'Changed'], rows,
    empty('No secrets or configs yet. Their values are never shown here.', 'warren secret create NAME FILE'));
}

/** An event's object by its name. One that has only an id is named by its kind. */
function subjectText({ kind, id, name }) {
  return { cluster: 'the cluster', node: `node ${name ?? id}`, stack: id }[word(kind)] ?? name ?? (word(kind) === 'image' ? id : `a ${word(kind)}`);
}

const rangeText = () => `in the last ${{ 7: 'week', 30: 'month' }[chosenDays()] ?? 'day'}`;

export function events() {
  const { events: all, showsRoutine = false } = state.view;
  const rows = (all ?? []).toReversed().map((event) => [
    `${new Date(event.at).toLocaleDateString()} ${clock(event.at)}`, word(event.kind), subjectText(event), event.action, event.nodeId ?? '–',
    event.message ?? '–',
  ]);
  const routine = h('button', { type: 'button', 'aria-pressed': `${showsRoutine}`, onclick: () => setView({ showsRoutine: !showsRoutine, events: null }) }, 'Routine events');
  return list('Events', [all && state.failures.events], ['Time', 'Kind', 'Object', 'Event', 'Node', 'Message'], rows.filter((cells) => matches(...cells)),
    all ? empty(`No events ${rangeText()}. New ones appear here.`) : pending('events'), [rangeButtons(), routine]);
}

const alarming = new Set(['crashed', 'memory-kill', 'unhealthy', 'failed', 'rejected', 'down', 'degraded', 'disk-low', 'outage']);

/** The last events of the view's feed, newest first. A crash loop is one entry, so that it hides nothing else. */
export function timeline(count, when = rangeText()) {
  if (!state.view.events) return pending('events');
  const entries = [];
  for (const event of state.view.events.toReversed()) {
    const same = alarming.has(event.action) && entries.slice(-3).find((other) => ['name', 'action', 'message'].every((key) => other[key] === event[key]));
    if (same) Object.assign(same, { times: same.times + 1, since: event.at });
    else if (entries.push({ ...event, times: 1 }) > count) break;
  }
  if (!entries.length) return empty(`Nothing has happened ${when}.`);
  const pageOf = ({ kind, id, stack }) => (['stack', 'node'].includes(word(kind)) ? [word(kind), id] : stack && ['stack', stack]);
  const subject = (event) => (pageOf(event) ? link(...pageOf(event), subjectText(event)) : subjectText(event));
  const time = (event) => (pageOf(event)
    ? link(...pageOf(event), shortMoment(event.at), momentPath(...pageOf(event), event.at)) : shortMoment(event.at));
  const verb = ({ kind, action }) => (word(kind) === 'operation' && action === 'running' ? 'started' : action);
  return h('ol.card.timeline', null, entries.slice(0, count).map((entry) => h('li', null, h('time', null, time(entry)),
    h('div', null, subject(entry), ' ', alarming.has(entry.action) ? badge(['bad', entry.action]) : verb(entry),
      entry.caller && ` by ${entry.caller}`, entry.times > 1 && ` ${entry.times} times since ${shortMoment(entry.since)}`,
      entry.message && h('small', null, ` · ${entry.message}`)))));
}
