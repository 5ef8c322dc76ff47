// Chooses the view by the URL's fragment, and draws it whenever the state changes.
import { toast } from './actions.js';
import { h, patch } from './dom.js';
import { events, secrets, volumes } from './lists.js';
import { invitation, loggedOut, logOut } from './login.js';
import { logs } from './logs.js';
import { network } from './network.js';
import { overview } from './overview.js';
import { service, serviceList } from './services.js';
import { stack } from './stacks.js';
import { clusterFailure, follow, may, onChange, state, unfollow } from './state.js';
import { badge, empty, path } from './widgets.js';

// A feed with isNamed is about the object that the fragment names.
const views = {
  '': { tab: 'Overview', draw: overview, feed: 'overview' },
  login: { tab: 'Log in' },
  services: { tab: 'Services', draw: serviceList },
  service: { tab: 'Services', draw: service, feed: 'service', isNamed: true },
  stack: { tab: 'Overview', draw: stack, feed: 'stack', isNamed: true },
  logs: { tab: 'Logs', draw: logs, feed: 'logs', isNamed: true },
  'stack-logs': { tab: 'Logs', draw: logs, feed: 'stack-logs', isNamed: true },
  network: { tab: 'Network', draw: network, feed: 'peers', method: 'ListPeers' },
  volumes: { tab: 'Volumes', draw: volumes, feed: 'volumes' },
  secrets: { tab: 'Secrets', draw: secrets },
  events: { tab: 'Events', draw: events, feed: 'events' },
};
const tabs = ['', 'services', 'logs', 'network', 'volumes', 'secrets', 'events'];
const main = document.querySelector('main');

/** The fragment is #/VIEW/NAME, and for logs also #/VIEW/NAME/SEARCH. */
function route() {
  try {
    const [key = '', name = '', search = ''] = location.hash.slice(2).split('/').map(decodeURIComponent);
    return { view: Object.hasOwn(views, key) ? views[key] : views[''], key, name, search };
  } catch {
    return { view: views[''], name: '' };
  }
}

function outage() {
  if (state.refusal) return state.refusal;
  const isLocal = location.protocol === 'http:';
  if (!state.isConnected && state.hasFailed) {
    return isLocal ? "'warren dashboard' has stopped. Start it again and open its new URL." : 'The manager does not answer. The page keeps trying.';
  }
  const failure = clusterFailure();
  return failure && `No quorum is reachable. ${failure}`;
}

function user() {
  const { name, role, isBrowser, actions } = state.caller;
  if (!isBrowser) return state.wasConnected && !actions.length && h('small', null, 'read-only');
  return [h('small', null, `${name} (${role})`), h('button', { type: 'button', onclick: async () => toast(await logOut()) }, 'Log out')];
}

function drawLogin(page) {
  document.title = 'Log in · Warren';
  document.querySelector('dialog').close();
  for (const selector of ['nav', '#connection', '#banner']) patch(document.querySelector(selector));
  patch(main, page);
}

function draw() {
  const { view, key, name, search } = route();
  if (view === views.login || state.logout) {
    drawLogin(view === views.login ? invitation(name) : loggedOut());
    return;
  }
  const problem = outage();
  document.title = `${name || view.tab} · Warren`;
  patch(document.querySelector('nav'), tabs.filter((tab) => !views[tab].method || may(views[tab].method)).map((tab) =>
    h('a', { href: path(tab), 'aria-current': views[tab].tab === view.tab && 'page' }, views[tab].tab)));
  patch(document.querySelector('#connection'),
    badge(problem ? ['bad', 'out of date'] : state.nodes ? ['good', 'live'] : ['busy', 'connecting']), user());
  patch(document.querySelector('#banner'), problem && [state.nodes && h('strong', null, 'Showing the last known state. '), problem]);
  const log = main.querySelector('.log');
  const isAtEnd = !log || log.scrollHeight - log.scrollTop - log.clientHeight < 40;
  patch(main, state.nodes ? view.draw(name, { key, search }) : empty('Loading…'));
  if (isAtEnd) for (const pane of main.querySelectorAll('.log')) pane.scrollTop = pane.scrollHeight;
}

function subscribe() {
  const { view, name, search } = route();
  if (view === views.login) unfollow();
  else follow(view.isNamed ? name && `${view.feed}?name=${encodeURIComponent(name)}&search=${encodeURIComponent(search)}` : view.feed);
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
