// The page of an invitation's link, and the page of a browser that is not logged in.
import { h } from './dom.js';
import { keepToken, request } from './server.js';
import { setView, state } from './state.js';
import { notice } from './widgets.js';

const sentence = (text) => `${text[0].toUpperCase()}${text.slice(1)}.`;

// A new page load drops all that an earlier login has shown.
function start() {
  history.replaceState(null, '', location.pathname);
  location.reload();
}

async function logIn(code) {
  setView({ isBusy: true });
  try {
    const response = await request('session/login', { method: 'POST' }, code);
    const text = (await response.text()).trim();
    if (!response.ok) return setView({ isBusy: false, refusal: sentence(text || `error ${response.status}`) });
    keepToken(text);
    navigator.storage?.persist?.();
    return start();
  } catch {
    return setView({ isBusy: false, refusal: 'The request failed. Try again.' });
  }
}

/** @returns {Promise<string | undefined>} why the login is still valid */
export async function logOut() {
  const response = await request('session/logout', { method: 'POST' }).catch(() => null);
  if (!response?.ok && response?.status !== 401) return 'The cluster did not end this login. Try again.';
  keepToken(null);
  return start();
}

/** Only the button spends the code, so a chat's preview of the link does not. */
export const invitation = (code) => h('div.card.login', null,
  h('h1', null, 'Log in to Warren'), h('p', null, 'This link logs this browser in. It works once.'),
  notice(state.view.refusal),
  h('button.primary', { type: 'button', disabled: state.view.isBusy, onclick: () => logIn(code) }, 'Log in'),
  h('small', null, 'On a phone, you can first add this page to the home screen, and paste the link there. Safari forgets other logins after a week without a visit.'));

// An app on a home screen has no address bar, and its own storage.
function paste(event) {
  event.preventDefault();
  logIn(event.target.querySelector('input').value.trim().split('/').at(-1).replace(/[^0-9a-f]/g, ''));
}

export const loggedOut = () => h('div.card.login', null,
  h('h1', null, 'Not logged in'), notice(sentence(state.logout)),
  h('p', null, 'A login works only at the address of its link. One from another manager is not valid here.'),
  h('p', null, 'Ask an administrator for a link. On a manager, this command prints one:'),
  h('code', null, 'warren access invite NAME --role ROLE'),
  h('form.buttons', { onsubmit: paste },
    h('input', { required: true, autocomplete: 'off', placeholder: 'Paste the link', 'aria-label': 'Link' }),
    h('button', { type: 'submit', disabled: state.view.isBusy }, 'Use it')),
  notice(state.view.refusal));
