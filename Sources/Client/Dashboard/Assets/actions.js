// The buttons that change the cluster. Each asks first.
import { h } from './dom.js';
import { state } from './state.js';

const texts = {
  scale: ['Scale', 'Tasks are started or stopped to match.'],
  restart: ['Restart', 'Its tasks are replaced, by its update policy.'],
  rollback: ['Roll back', 'Its tasks are replaced with those of the earlier revision.'],
  promote: ['Promote', 'The update moves to its next stage.'],
  drain: ['Drain', 'Its tasks move to other nodes. Tasks whose data is on this node stay.'],
  activate: ['Activate', 'New tasks may be placed on it again.'],
};

let toastTimer;
function toast(text) {
  const element = document.querySelector('#toast');
  element.textContent = text;
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => element.replaceChildren(), 4000);
}

function confirm(action, name, value) {
  const [verb, effect] = texts[action];
  const dialog = document.querySelector('dialog');
  const replicas = action === 'scale' && h('input', { type: 'number', min: 0, step: 1, required: true, autofocus: true, value });
  const failure = h('p.notice', { role: 'alert' });
  const submit = h('button.primary', { type: 'submit' }, verb);
  async function onsubmit(event) {
    event.preventDefault();
    submit.disabled = true;
    try {
      const query = `name=${encodeURIComponent(name)}&value=${replicas ? replicas.valueAsNumber : value}`;
      const response = await fetch(`actions/${action}?${query}`, { method: 'POST' });
      failure.textContent = await response.text();
      if (!response.ok) return;
      dialog.close();
      toast(`${verb} ${name}: accepted`);
    } catch {
      failure.textContent = "The request failed. Check that 'warren dashboard' is still running.";
    } finally {
      submit.disabled = false;
    }
  }
  dialog.replaceChildren(h('form', { onsubmit },
    h('h2', { id: 'dialog-title' }, `${verb} ${name}${action === 'rollback' && value ? ` to revision ${value}` : ''}?`),
    h('p', null, effect), replicas && h('label', null, 'Replicas', replicas), failure,
    h('div.buttons', null, h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel'), submit)));
  dialog.showModal();
}

/** @param value the present replicas for scale; the revision for rollback, 0 being the previous one */
export function button(action, name, value = 0) {
  const [verb] = texts[action];
  return !state.readOnly && h('button', { type: 'button', 'aria-label': `${verb} ${name}`, onclick: () => confirm(action, name, value) }, verb);
}
