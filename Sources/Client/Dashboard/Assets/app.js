// Chooses the view by the URL's fragment, and draws it whenever the state changes.
import { h, patch } from './dom.js';
import { events, secrets, volumes } from './lists.js';
import { logs } from './logs.js';
import { network } from './network.js';
import { overview } from './overview.js';
import { service, serviceList, stack } from './services.js';
import { clusterFailure, follow, onChange, state } from './state.js';
import { badge, empty, path } from './widgets.js';

// A feed with isNamed is about the object that the fragment names.
const views = {
  '': { tab: 'Overview', draw: overview },
  services: { tab: 'Services', draw: serviceList },
  service: { tab: 'Services', draw: service, feed: 'service', isNamed: true },
  stack: { tab: 'Services', draw: stack, feed: 'protection' },
  logs: { tab: 'Logs', draw: logs, feed: 'logs', isNamed: true },
  'stack-logs': { tab: 'Logs', draw: logs, feed: 'stack-logs', isNamed: true },
  network: { tab: 'Network', draw: network, feed: 'peers' },
  volumes: { tab: 'Volumes', draw: volumes, feed: 'volumes' },
  secrets: { tab: 'Secrets', draw: secrets },
  events: { tab: 'Events', draw: events, feed: 'events' },
};
const tabs = ['', 'services', 'logs', 'network', 'volumes', 'secrets', 'events'];
const main = document.querySelector('main');

function route() {
  const [key = '', name = ''] = location.hash.slice(2).split('/');
  try {
    return { view: Object.hasOwn(views, key) ? views[key] : views[''], name: decodeURIComponent(name) };
  } catch {
    return { view: views[''], name: '' };
  }
}

function outage() {
  if (!state.isConnected && state.wasConnected) return "'warren dashboard' has stopped. Start it again and open its new URL.";
  const failure = clusterFailure();
  return failure && `No quorum is reachable. ${failure}`;
}

function draw() {
  const { view, name } = route();
  const problem = outage();
  document.title = `${name || view.tab} · Warren`;
  patch(document.querySelector('nav'), tabs.map((key) =>
    h('a', { href: path(key), 'aria-current': views[key].tab === view.tab && 'page' }, views[key].tab)));
  patch(document.querySelector('#connection'), state.readOnly && state.wasConnected && h('small', null, 'read-only'),
    badge(problem ? ['bad', 'out of date'] : state.nodes ? ['good', 'live'] : ['busy', 'connecting']));
  patch(document.querySelector('#banner'), problem && [h('strong', null, 'Showing the last known state. '), problem]);
  const log = main.querySelector('.log');
  const isAtEnd = !log || log.scrollHeight - log.scrollTop - log.clientHeight < 40;
  patch(main, state.nodes ? view.draw(name) : empty('Loading…'));
  if (isAtEnd) for (const pane of main.querySelectorAll('.log')) pane.scrollTop = pane.scrollHeight;
}

function subscribe() {
  const { view, name } = route();
  follow(view.isNamed ? name && `${view.feed}?name=${encodeURIComponent(name)}` : view.feed);
}

let pending = null;
onChange(() => {
  pending ??= setTimeout(() => {
    pending = null;
    draw();
  }, 50);
});

addEventListener('hashchange', () => {
  state.view = {};
  main.replaceChildren();
  subscribe();
  draw();
  main.focus();
  scrollTo(0, 0);
});
document.addEventListener('visibilitychange', subscribe);
subscribe();
draw();
