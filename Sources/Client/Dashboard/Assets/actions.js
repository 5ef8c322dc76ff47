// The buttons that change the cluster. Each asks first.
import { h } from './dom.js';
import { readEvents, request } from './server.js';
import { state } from './state.js';

const stays = 'They stay stopped until they are started, also after a reboot.';
// Each action has its verb, its effect, and the label of its number if the user chooses that.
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
  'backup-stack': ['Back up', 'Its data that a backup covers is saved now. The backup goes on if you close this page.'],
  silence: ['Silence', 'No new alert about it is sent in this time. 0 ends the silence.', 'Hours'],
  drain: ['Drain', 'Its tasks move to other nodes. Tasks whose data is on this node stay.'],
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
  const response = await request(`actions/${action}?${query}`, { method: 'POST' });
  if (response.headers.get('Content-Type') !== 'text/event-stream') return { succeeded: response.ok, text: await response.text() };
  let last = {};
  await readEvents(response, (name, event) => {
    last = event;
    showProgress(event.text);
  });
  if (!('succeeded' in last)) throw new Error('the stream ended early');
  return last;
}

function confirm(action, name, value, detail) {
  const [verb, effect, numberLabel] = texts[action];
  const dialog = document.querySelector('dialog');
  const number = numberLabel && h('input', { type: 'number', min: 0, step: 1, required: true, autofocus: true, value });
  const message = h('p.notice', { role: 'alert' });
  const submit = h('button.primary', { type: 'submit' }, verb);
  const close = h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel');
  const show = (tone, text) => Object.assign(message, { className: `notice ${tone}`, textContent: text });
  async function onsubmit(event) {
    event.preventDefault();
    submit.disabled = true;
    close.textContent = 'Close';
    try {
      const query = `name=${encodeURIComponent(name)}&value=${number ? number.valueAsNumber : value}`;
      const { succeeded, text } = await perform(action, query, (progress) => show('busy', progress));
      show(succeeded ? 'good' : 'bad', text);
      submit.hidden = succeeded;
      const isShown = dialog.open && dialog.contains(message);
      if (succeeded && !text && isShown) dialog.close();
      if (!text || !isShown) toast(`${verb} ${name}: ${text || (succeeded ? 'accepted' : 'failed')}`);
    } catch {
      show('bad', 'The connection was lost, so the result is unknown. Look at the page before you try again.');
    } finally {
      submit.disabled = false;
    }
  }
  dialog.replaceChildren(h('form', { onsubmit },
    h('h2', { id: 'dialog-title' }, `${verb} ${name}${detail ? ` ${detail}` : ''}?`),
    h('p', null, effect), number && h('label', null, numberLabel, number), message, h('div.buttons', null, close, submit)));
  dialog.showModal();
}

/**
 * Returns nothing for an action that the user's role may not take.
 * @param value the action's number, as DashboardAction describes it
 * @param detail ends the question, such as 'to deploy 3'
 */
export function button(action, name, value = 0, detail = '') {
  const [verb] = texts[action];
  return state.caller.actions.includes(action)
    && h('button', { type: 'button', 'aria-label': `${verb} ${name}`, onclick: () => confirm(action, name, value, detail) }, verb);
}
