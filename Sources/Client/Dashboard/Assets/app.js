// Chooses the view by the URL's fragment, and draws it whenever the state changes.
import { toast } from './actions.js';
import { chosenDays, fetchedDays } from './charts.js';
import { h, patch } from './dom.js';
import { events, secrets, volumes } from './lists.js';
import { invitation, loggedOut, logOut } from './login.js';
import { logs, momentFeed, mountLog } from './logs.js';
import { network } from './network.js';
import { node } from './nodes.js';
import { overview } from './overview.js';
import { service, serviceList } from './services.js';
import { stack } from './stacks.js';
import { clusterFailure, follow, isStale, leaveView, may, onChange, state, unfollow, word } from './state.js';
import { badge, clock, moment, path, pending } from './widgets.js';

const days = () => `days=${fetchedDays()}`;
const withCharts = ({ key, name }) =>
  [`${key}?name=${encodeURIComponent(name)}&${days()}`,
    chosenDays() > 0 && `${key}-history-${fetchedDays()}?name=${encodeURIComponent(name)}`];
const logView = { tab: 'Logs', draw: logs, feeds: (route) => [momentFeed(route)] };
// A view's feeds are a function of the route.
const views = {
  '': { tab: 'Overview', draw: overview, feeds: () => [`overview?${days()}`] },
  login: { tab: 'Log in' },
  services: { tab: 'Services', draw: serviceList },
  service: { tab: 'Services', draw: service, feeds: withCharts },
  stack: { tab: 'Overview', draw: stack, feeds: withCharts },
  node: { tab: 'Overview', draw: node, feeds: withCharts },
  logs: logView,
  'stack-logs': logView,
  'node-logs': logView,
  network: { tab: 'Network', draw: network, feeds: () => ['peers'], method: 'ListPeers' },
  volumes: { tab: 'Volumes', draw: volumes, feeds: () => ['volumes'] },
  secrets: { tab: 'Secrets', draw: secrets },
  events: { tab: 'Events', draw: events, feeds: () => [`events?${days()}${state.view.showsRoutine ? '' : '&notable=1'}`] },
};
const tabs = ['', 'services', 'logs', 'network', 'volumes', 'secrets', 'events'];
const main = document.querySelector('main');

/** The fragment is #/VIEW/NAME, and for logs also #/VIEW/NAME/SEARCH/FROM/TO. */
function route() {
  try {
    const [key = '', name = '', search = '', ...times] = location.hash.slice(2).split('/').map(decodeURIComponent);
    const [from = '', to = ''] = times.map((time) => (/^[\d:.T-]+Z$/.test(time) && Date.parse(time) ? time : ''));
    return { view: Object.hasOwn(views, key) ? views[key] : views[''], key, name, search, from, to: from && to };
  } catch {
    return { view: views[''], name: '' };
  }
}

/** A login is valid only at the address of its link, so one at a manager's own address ends with that manager. */
function otherManagers() {
  const managers = (state.nodes ?? []).filter((node) => node.roles.map(word).includes('manager'));
  const isHere = ({ apiAddress = '', description }) =>
    [apiAddress.replace(/:\d+$/, ''), ...description?.underlay?.addresses ?? []].includes(location.hostname);
  const others = managers.filter((node) => !isHere(node)).map(({ id }) => id);
  return others.length && others.length < managers.length
    ? ` This login works only here. For one on ${others.join(' or ')}, run 'warren access invite' there.` : '';
}

function outage() {
  if (state.refusal) return state.refusal;
  const isLocal = location.protocol === 'http:';
  if (!state.isConnected && state.hasFailed) {
    return isLocal ? "'warren dashboard' has stopped. Start it again and open its new URL."
      : `The manager does not answer. The page keeps trying.${otherManagers()}`;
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
  const place = route();
  const { view, name } = place;
  if (view === views.login) unfollow();
  else follow((view.feeds?.(place) ?? []).filter(Boolean));
  if (view === views.login || state.logout) {
    drawLogin(view === views.login ? invitation(name) : loggedOut());
    mountLog(place);
    return;
  }
  const problem = outage();
  const lastKnown = `Showing the last known state${state.currentAt ? `, of ${clock(state.currentAt)}` : ''}. `;
  const { expiresAt, renewAt } = state.caller;
  document.title = `${name || view.tab} · Warren`;
  patch(document.querySelector('nav'), tabs.filter((tab) => !views[tab].method || may(views[tab].method)).map((tab) =>
    h('a', { href: path(tab), 'aria-current': views[tab].tab === view.tab && 'page' }, views[tab].tab)));
  patch(document.querySelector('#connection'),
    badge(problem ? ['bad', 'out of date'] : state.nodes && !isStale() ? ['good', 'live'] : ['busy', 'connecting']),
      user());
  patch(document.querySelector('#banner'), problem ? [state.nodes && h('strong', null, lastKnown), problem]
    : Date.parse(renewAt) <= Date.now() && `This login ends on ${moment(expiresAt)}. Ask an administrator for a new link, from 'warren access invite'.`);
  patch(main, state.nodes ? view.draw(name, place) : pending('objects'));
  mountLog(place);
}

let drawTimer = null;
onChange(() => {
  drawTimer ??= setTimeout(() => {
    drawTimer = null;
    draw();
  }, 50);
});

addEventListener('hashchange', () => {
  leaveView();
  main.replaceChildren();
  draw();
  main.focus();
  scrollTo(0, 0);
});
document.addEventListener('visibilitychange', draw);
draw();
