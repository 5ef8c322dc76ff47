// Where tasks and data are: on a stack's page, a node's page and the overview.
import { h } from './dom.js';
import { standby, volumeName, volumeStatus } from './lists.js';
import { groupBy, nodeStatus, state, taskName, taskStatus } from './state.js';
import { badge, link, path, serviceLinks, shownTone, symbols, table } from './widgets.js';

const mostTiles = 120;

/** The tasks that run, should run, or may still run. */
export const openTasks = () =>
  state.tasks.filter((task) => taskStatus(task)[0] !== 'idle' && !(task.run && taskStatus(task)[0] === 'bad'));

function tile(task) {
  const [tone, text] = taskStatus(task);
  const title = `${taskName(task)}: ${text}`;
  const attributes = { href: path('service', task.serviceName), title, 'aria-label': title };
  return h(`a.tile.${shownTone(tone)}`, attributes, h('b', null, symbols[shownTone(tone)]), taskName(task));
}

/** If there are too many, those in trouble come first. */
export function tiles(tasks) {
  const isGood = (task) => taskStatus(task)[0] === 'good';
  const ordered = tasks.length > mostTiles ? tasks.toSorted((one, other) => isGood(one) - isGood(other)) : tasks;
  return h(
    'div.tiles',
    null,
    ordered.slice(0, mostTiles).map(tile),
    tasks.length > mostTiles && h('small', null, `and ${tasks.length - mostTiles} more`),
    !tasks.length && h('small', null, 'No tasks.'),
  );
}

export function tasksByNode(tasks) {
  const groups = [...groupBy(tasks, (task) => task.nodeId ?? '')].sort(([one], [other]) => one.localeCompare(other));
  const rows = groups.map(([id, own]) => {
    const node = state.nodes.find((other) => other.id === id);
    return [node ? [link('node', id), ' ', badge(nodeStatus(node))] : 'No node yet', tiles(own)];
  });
  return table(['Node', 'Tasks'], rows);
}

export function dataTable(volumes) {
  const rows = volumes.map((volume) => [
    volumeName(volume),
    badge(volumeStatus(volume)),
    volume.nodeId ? link('node', volume.nodeId) : '–',
    serviceLinks(volume.services),
    standby(volume.standbyStatus),
  ]);
  return table(['Data', 'State', 'Node', 'Services', 'Standby'], rows);
}
