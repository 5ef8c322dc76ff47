// Requests to the dashboard's server. A login's token travels in a header, so feeds use fetch and not EventSource.

const tokenKey = 'warren-login';
/** The server sends a heartbeat every 10 s. A browser alone waits minutes for a machine that has lost power. */
const longestSilence = 25_000;

/** Rejects if the promise has not settled in that time. */
function unlessSilent(promise) {
  let timer;
  const silence = new Promise((_, reject) => {
    timer = setTimeout(reject, longestSilence, new Error('the server does not answer'));
  });
  return Promise.race([promise, silence]).finally(() => clearTimeout(timer));
}

export const keepToken = (token) => (token ? localStorage.setItem(tokenKey, token) : localStorage.removeItem(tokenKey));

export const request = (path, options = {}, credential = localStorage.getItem(tokenKey)) =>
  fetch(path, { ...options, headers: { ...options.headers, ...credential && { 'Warren-Login': credential } } });

/** Calls handle(name, data) for each server-sent event, until the response ends. Silence makes it throw. */
export async function readEvents(response, handle) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  const next = () => unlessSilent(reader.read()).catch((error) => {
    reader.cancel().catch(() => {});
    throw error;
  });
  for (let piece = await next(); !piece.done; piece = await next()) {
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
  const response = await unlessSilent(request(`feeds/${path}`));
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
  let [attempt, isEnded] = [null, false];
  (async () => {
    while (!isEnded) {
      attempt = new AbortController();
      try {
        const url = `feeds/${typeof path === 'function' ? path() : path}`;
        const response = await unlessSilent(request(url, { signal: attempt.signal }));
        if (response.status === 401) handle('unauthorized', { message: (await response.text()).trim() });
        if (response.ok) {
          onopen?.();
          await readEvents(response, (name, data) => isEnded || handle(name, data));
        }
      } catch {
        // The server is restarting, or the network is away.
      }
      attempt.abort();
      if (isEnded) return;
      onclose?.();
      await new Promise((resolve) => { setTimeout(resolve, 1000); });
    }
  })();
  return () => {
    isEnded = true;
    attempt.abort();
  };
}
