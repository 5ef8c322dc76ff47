// The mesh: how each pair of nodes is connected.
import { h } from './dom.js';
import { groupBy, nodeStatus, state, word } from './state.js';
import { age, badge, empty, heading, notice, pending, section, symbols, table } from './widgets.js';

const tones = { unreachable: 'bad', relayed: 'warn', direct: 'good', idle: 'idle' };
const rank = (peer) => Object.keys(tones).indexOf(word(peer.path));
const roundTrip = (peer) => (peer.roundTrip ? `${(parseFloat(peer.roundTrip) * 1000).toFixed(1)} ms` : '–');
const [width, height, mostLabels] = [760, 460, 21];

function drawing(peers) {
  const ids = [...new Set(peers.flatMap((peer) => [peer.nodeId, peer.peerId]))].sort();
  const places = new Map(ids.map((id, index) => {
    const angle = 2 * Math.PI * index / ids.length - (ids.length === 2 ? Math.PI : Math.PI / 2);
    return [id, { x: width / 2 + 290 * Math.cos(angle), y: height / 2 + 190 * Math.sin(angle) }];
  }));
  // Both ends report a pair; the worse report counts.
  const pairs = [...groupBy(peers, (peer) => [peer.nodeId, peer.peerId].sort().join(' ')).values()]
    .map((reports) => reports.toSorted((one, other) => rank(one) - rank(other))[0]);
  const ends = (peer) => [places.get(peer.nodeId), places.get(peer.peerId)];
  const edge = (peer) => {
    const [from, to] = ends(peer);
    return h(`line.edge.${tones[word(peer.path)]}`, { x1: from.x, y1: from.y, x2: to.x, y2: to.y });
  };
  const label = (peer) => {
    const [from, to] = ends(peer);
    const text = { direct: roundTrip(peer), relayed: `via ${peer.relayId} · ${roundTrip(peer)}`, unreachable: '✕ broken' }[word(peer.path)];
    // Off the middle, where diagonals cross.
    return text && h('text.label', { x: from.x + (to.x - from.x) * 0.46, y: from.y + (to.y - from.y) * 0.46 }, text);
  };
  const vertex = (id) => {
    const node = state.nodes.find((other) => other.id === id);
    const text = `${symbols[node ? nodeStatus(node)[0] : 'idle']} ${id.length > 18 ? `${id.slice(0, 17)}…` : id}`;
    const [{ x, y }, size] = [places.get(id), 32 + text.length * 8];
    return h('g.vertex', null, h('rect', { x: x - size / 2, y: y - 19, width: size, height: 38, rx: 19 }), h('text', { x, y }, text));
  };
  const legend = Object.entries(tones).reverse().map(([name, tone]) =>
    h('span', null, h('svg', { width: 36, height: 8 }, h(`line.edge.${tone}`, { x1: 0, x2: 36, y1: 4, y2: 4 })), name));
  return h('figure.card.mesh', null,
    h('svg', { viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': 'The mesh; the table below has the same paths' },
      pairs.map(edge), pairs.length <= mostLabels && pairs.map(label), ids.map(vertex)),
    h('figcaption', null, legend));
}

export function network() {
  const answer = state.view.peers;
  const peers = answer?.peers ?? [];
  const rows = peers.toSorted((one, other) => rank(one) - rank(other)).slice(0, 200).map((peer) => [
    peer.nodeId, peer.peerId, badge([tones[word(peer.path)], word(peer.path)]), peer.relayId ? `via ${peer.relayId}` : peer.endpoint ?? '–',
    roundTrip(peer), age(peer.lastHandshake),
  ]);
  return [
    heading('Network'), h('div', null, [state.failures.peers, ...answer?.notes ?? []].map(notice)),
    peers.length ? [drawing(peers), section('Paths', table(['From', 'To', 'Path', 'Endpoint', 'Round trip', 'Handshake'], rows))]
      : answer ? empty('One node needs no mesh. It forms by itself when a second one joins:', 'warren cluster join-token worker') : pending('peers'),
  ];
}
