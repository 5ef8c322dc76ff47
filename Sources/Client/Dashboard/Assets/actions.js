// The buttons that change the cluster. Each asks first, and then shows the outcome.
import { h } from './dom.js';
import { readEvents, request } from './server.js';
import { state } from './state.js';

const stays = 'They stay stopped until they are started, also after a reboot.';
// Each action has its verb, its effect, and the label of its number if the user chooses that. One without an effect needs no question.
// If the server has an action 'plan-ACTION', its answer names what will change.
const texts = {
  scale: ['Scale', 'Tasks are started or stopped to match.', 'Replicas'],
  restart: ['Restart', 'Its tasks are replaced, by its update policy.'],
  'restart-containers': ['Restart', 'All its containers stop and start again, at the same time.'],
  start: ['Start', 'Its containers start again.'],
  stop: ['Stop', `Its containers stop. ${stays}`],
  rollback: ['Roll back', 'Its tasks are replaced with those of the earlier revision.'],
  promote: ['Promote', 'The update moves to its next stage.'],
  'start-stack': ['Start', 'Its stopped services start again.'],
  'stop-stack': ['Stop', `All its containers stop. ${stays}`],
  'restart-stack': ['Restart', 'All its containers stop and start again.'],
  'update-stack': ['Update', 'The new images of its tags are tried on a copy of its data, and then deployed. A failed deploy is rolled back.'],
  'rollback-stack': ['Roll back', 'Its services, secrets and configs return to the previous deploy. Its data stays as it is.'],
  'rollback-data-stack': ['Roll back with data', 'Its services and data return to the copy that an update has kept.'],
  'check-stack': ['Check for updates'],
  'check-all': ['Check for updates'],
  'update-all': ['Update all', 'Each stack with a new image is updated in turn: tried on a copy of its data, deployed, and rolled back if that fails. This goes on if you close this page.'],
  'backup-all': ['Back up all', 'All data that a backup covers is saved now. The backup goes on if you close this page.'],
  'backup-stack': ['Back up', 'Its data that a backup covers is saved now. The backup goes on if you close this page.'],
  silence: ['Silence', 'No new alert about it is sent in this time. 0 ends the silence.', 'Hours'],
  drain: ['Drain', 'Its tasks move to other nodes, and it gets no new ones.'],
  activate: ['Activate', 'New tasks may be placed on it again.'],
};

let toastTimer;
export function toast(text) {
  const element = document.querySelector('#toast');
  element.textContent = text ?? '';
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => element.replaceChildren(), 6000);
}

/** @returns {Promise<{ succeeded: boolean, text: string }>} */
async function perform(action, query, showProgress) {
  const response = await request(`actions/${action}?${query}`, { method: 'POST', headers: { Accept: 'text/event-stream' } });
  if (response.headers.get('Content-Type') !== 'text/event-stream') return { succeeded: response.ok, text: (await response.text()).trim() };
  let [notes, last] = [[], {}];
  await readEvents(response, (name, event) => {
    if (name === 'notes') notes = event;
    else last = event;
    showProgress([...notes, last.text ?? 'Waiting for the result…'].join('\n'));
  });
  if (!('succeeded' in last)) throw new Error('the stream ended early');
  return { succeeded: last.succeeded, text: [last.text, ...notes].filter(Boolean).join('\n') };
}

const title = (action, name) => (action.endsWith('-all') ? texts[action][0] : `${texts[action][0]}${texts[action][1] && action !== 'rollback-data-stack' ? '' : ':'} ${name}`);

/** Lets the server see that a plan still holds. It ignores white space, and is never 0. */
const checksum = (text) => (text.split('').filter((unit) => unit > ' ').reduce((sum, unit) => Math.imul(sum, 31) + unit.charCodeAt(0), 0) | 1) >>> 0;

function confirm(action, name, given, detail) {
  let value = given;
  const [verb, effect, numberLabel] = texts[action];
  const dialog = document.querySelector('dialog');
  const number = numberLabel && h('input', { type: 'number', min: 0, step: 1, required: true, autofocus: true, value });
  const question = h('p.question', null, effect);
  const changes = h('p.question.plan');
  const message = h('p.notice', { role: 'alert' });
  const submit = h('button.primary', { type: 'submit', hidden: !effect }, verb);
  const close = h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel');
  const show = (tone, text) => Object.assign(message, { className: `notice ${tone}`, textContent: text });
  const query = () => `name=${encodeURIComponent(name)}&value=${number ? number.valueAsNumber : value}`;
  const lost = () => show('bad', 'The connection was lost, so the result is unknown. Look at the page before you try again.');
  async function act() {
    submit.disabled = true;
    close.textContent = 'Close';
    show('busy', 'Waiting for the result…');
    const { succeeded, text } = await perform(action, query(), (progress) => show('busy', progress));
    show(succeeded ? 'good' : 'bad', `${succeeded ? 'Done' : 'Failed'}. ${text}`);
    submit.hidden = true;
    changes.textContent = '';
    const isShown = dialog.open && dialog.contains(message);
    if (succeeded && !text && isShown) dialog.close();
    if (!text || !isShown) toast(`${title(action, name)}: ${succeeded ? 'done' : 'failed'}${text && `. ${text}`}`);
  }
  async function plan() {
    submit.disabled = true;
    changes.textContent = 'Planning…';
    const { succeeded, text } = await perform(`plan-${action}`, query());
    changes.textContent = succeeded ? text : '';
    if (action === 'update-all') value = checksum(text);
    if (!succeeded) show('bad', text);
    submit.disabled = !succeeded;
  }
  function onsubmit(event) {
    event.preventDefault();
    act().catch(lost);
  }
  dialog.replaceChildren(h('form', { onsubmit },
    h('h2', { id: 'dialog-title' }, `${title(action, name)}${detail ? ` ${detail}` : ''}${effect ? '?' : ''}`),
    question, changes, number && h('label', null, numberLabel, number), message,
      h('div.buttons', null, close, submit)));
  dialog.showModal();
  if (!effect) act().catch(lost);
  const hasPlan = state.caller.actions.includes(`plan-${action}`);
  if (hasPlan) plan().catch(() => show('bad', 'The plan could not be read. Nothing was changed.'));
}

/**
 * Returns nothing for an action that the user's role may not take.
 * @param value the action's number, as DashboardAction describes it
 * @param detail ends the question, such as 'to deploy 3'
 */
export function button(action, name, value = 0, detail = '') {
  const [verb] = texts[action];
  return state.caller.actions.includes(action)
    && h('button', { type: 'button', 'aria-label': title(action, name), onclick: () => confirm(action, name, value, detail) }, verb);
}
