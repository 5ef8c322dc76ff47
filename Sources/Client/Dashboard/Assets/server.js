// Requests to the dashboard's server. A login's token travels in a header, so feeds use fetch and not EventSource.

const tokenKey = 'warren-login';

export const keepToken = (token) => (token ? localStorage.setItem(tokenKey, token) : localStorage.removeItem(tokenKey));

export const request = (path, options = {}, credential = localStorage.getItem(tokenKey)) =>
  fetch(path, { ...options, headers: { ...options.headers, ...credential && { 'Warren-Login': credential } } });

/** Calls handle(name, data) for each server-sent event, until the response ends. */
export async function readEvents(response, handle) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    const events = (rest + piece.value).split('\n\n');
    rest = events.pop();
    for (const event of events) {
      const [, name, data] = event.match(/^event: (\S+)\ndata: (.*)$/s) ?? [];
      if (name) handle(name, JSON.parse(data));
    }
  }
}

/** Returns the one event of this name that a feed sends before it ends. */
export async function readOnce(path, wanted) {
  const response = await request(`feeds/${path}`);
  if (!response.ok) throw new Error((await response.text()).trim());
  const events = {};
  await readEvents(response, (name, data) => { events[name] = data; });
  if (events[wanted]) return events[wanted];
  throw new Error((events.failure ?? events.logout)?.message ?? 'the connection was lost');
}

/**
 * Follows a feed, and connects again whenever it ends. A refused login arrives as the event 'unauthorized'.
 * @param path may be a function, which is asked at each connection
 * @returns {() => void} a function that ends it
 */
export function subscribe(path, handle, { onopen, onclose } = {}) {
  const controller = new AbortController();
  const { signal } = controller;
  (async () => {
    while (!signal.aborted) {
      try {
        const response = await request(`feeds/${typeof path === 'function' ? path() : path}`, { signal });
        if (response.status === 401) handle('unauthorized', { message: (await response.text()).trim() });
        if (response.ok) {
          onopen?.();
          await readEvents(response, (name, data) => signal.aborted || handle(name, data));
        }
      } catch {
        // The server is restarting, or the network is away.
      }
      if (signal.aborted) return;
      onclose?.();
      await new Promise((resolve) => { setTimeout(resolve, 1000); });
    }
  })();
  return () => controller.abort();
}
