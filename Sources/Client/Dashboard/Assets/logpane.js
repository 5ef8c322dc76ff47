// The scrolling part of the log view. It changes its own elements, so that no text moves under the reader.
import { pieces } from './ansi.js';
import { h } from './dom.js';
import { exactTime, justBefore, LogBuffer } from './logbuffer.js';
import { readOnce, subscribe } from './server.js';
import { receive, setView, taskName, word } from './state.js';

const [pageLength, mostLines, mostDownloaded] = [200, 4000, 200_000];
const stamp = new Intl.DateTimeFormat([], {
  month: 'short',
  day: 'numeric',
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  hourCycle: 'h23',
});
const decoder = new TextDecoder();

function parse(entry) {
  const text = decoder.decode(Uint8Array.from(atob(entry.line ?? ''), (character) => character.charCodeAt(0)));
  const source = taskName({ id: entry.taskId, ...entry });
  return { at: exactTime(entry.at), source, isError: word(entry.stream) === 'stderr', pieces: pieces(text) };
}
const plain = (line) => line.pieces.map(({ text }) => text).join('');
/** The search result that was clicked last. Its link has only its time, which other lines may share. */
let clicked = null;

export class LogPane {
  #buffer = new LogBuffer(mostLines);
  #rows = h('div');
  #olderButton = h('button', { type: 'button', onclick: () => this.#extend('older') });
  #newerButton = h('button', { type: 'button', onclick: () => this.#extend('newer') });
  #options;
  #filter = '';
  #isBusy = true;
  #hasFailed = false;
  #isClosed = false;
  #hasBegun = false;
  #endFollowing = null;
  #arrived = [];
  #obstacle = '';

  /**
   * @param {{ feed: string, label: string, search: string, from: string, to: string, follows: boolean,
   *   pathOf: (time: string) => string }} options With `from` alone it opens at that time, and with `to` it has only that range.
   */
  constructor(options) {
    this.#options = options;
    const attributes = { tabindex: 0, role: 'region', 'aria-label': options.label, onscroll: () => this.#scrolled() };
    this.element = h('div.card.log', attributes, this.#olderButton, this.#rows, this.#newerButton);
  }

  /**
   * Call this while the element is in the page, whenever the filter or the page's visibility may have changed.
   * @param {string} obstacle why lines cannot be read now; empty if all can
   */
  update(filter, obstacle) {
    this.#obstacle = obstacle;
    if (!this.#hasBegun) {
      this.#hasBegun = true;
      this.#busyWith(() => this.#begin());
    }
    if (filter !== this.#filter) {
      this.#filter = filter;
      this.#rows.replaceChildren(...this.#draw(this.#buffer.lines));
      this.element.scrollTop = this.element.scrollHeight;
    }
    this.#refresh();
  }

  close() {
    this.#isClosed = true;
    this.#refresh();
  }

  /** @returns {Promise<{ text: string, isWhole: boolean }>} the range, or else the end of the log */
  async text() {
    const { from, to } = this.#options;
    let [lines, before] = [[], to];
    do {
      const page = await this.#page(`count=5000&before=${before}`);
      lines = [...page.lines, ...lines];
      before = to && page.edge < from ? null : page.edge;
    } while (before && lines.length < mostDownloaded);
    const kept = lines.filter(({ at }) => !to || at >= from);
    return { text: kept.map((line) => `${line.at} ${line.source} ${plain(line)}\n`).join(''), isWhole: !before };
  }

  async #page(query, event = 'page') {
    const { lines, edge, notes } = await readOnce(`${this.#options.feed}&${query}`, event);
    if (!this.#isClosed) setView({ logNotes: notes });
    return { lines: lines.map(parse), edge: edge ? exactTime(edge) : null };
  }

  async #begin() {
    const { search, from, to } = this.#options;
    if (search) {
      const { lines } = await this.#page(`search=${encodeURIComponent(search)}`, 'searched');
      this.#append(lines, null);
    } else if (!to) {
      const { lines, edge } = await this.#page(`count=${pageLength}&before=${from}`);
      this.#prepend(lines, edge);
    }
    if (!from) {
      this.element.scrollTop = this.element.scrollHeight;
      return;
    }
    await this.#readNewer(this.#buffer.newest || justBefore(from));
    const { lines } = this.#buffer;
    const isClicked = (line) => line.at === from && line.at === clicked?.at && plain(line) === plain(clicked);
    const row = (lines.find(isClicked) ?? lines.find(({ at }) => at >= from) ?? lines.at(-1))?.row;
    if (to || !row) return;
    row.classList.add('chosen');
    this.element.scrollTop = row.offsetTop - this.element.clientHeight / 2;
  }

  async #readNewer(after) {
    const { to } = this.#options;
    const { lines, edge } = await this.#page(`count=${pageLength}&after=${after}`);
    const isPastRange = to && edge >= to;
    const fresh = this.#buffer.unseen(to ? lines.filter(({ at }) => at < to) : lines);
    this.#append(fresh, isPastRange ? null : edge);
    if (!fresh.length && this.#buffer.newer && !this.#isClosed) await this.#readNewer(edge);
  }

  #extend(side) {
    if (this.#isBusy) return;
    if (this.#hasFailed && !this.#buffer.lines.length) {
      this.#busyWith(() => this.#begin());
    } else if (this.#buffer[side]) {
      this.#busyWith(() => (side === 'newer' ? this.#readNewer(this.#buffer.newer) : this.#readOlder()));
    }
  }

  async #readOlder() {
    const { from, to } = this.#options;
    const { lines, edge } = await this.#page(`count=${pageLength}&before=${this.#buffer.older}`);
    this.#prepend(to ? lines.filter(({ at }) => at >= from) : lines, to && edge < from ? null : edge);
  }

  async #busyWith(work) {
    [this.#isBusy, this.#hasFailed] = [true, false];
    this.#refresh();
    try {
      await work();
    } catch (error) {
      this.#hasFailed = true;
      if (!this.#isClosed) setView({ logNotes: [error.message] });
    }
    this.#isBusy = false;
    this.#refresh();
  }

  get #distanceToEnd() {
    return this.element.scrollHeight - this.element.scrollTop - this.element.clientHeight;
  }

  #scrolled() {
    if (this.#hasFailed) return;
    if (this.element.scrollTop < 200) this.#extend('older');
    if (this.#distanceToEnd < 200) this.#extend('newer');
  }

  #draw(lines) {
    const { search, pathOf } = this.#options;
    const shown = lines.filter((line) => `${line.source} ${plain(line)}`.toLowerCase().includes(this.#filter));
    return shown.map((line) => {
      const time = h('time', null, stamp.format(new Date(line.at)));
      function onclick() {
        clicked = line;
      }
      line.row ??= h(
        'div',
        null,
        search ? h('a', { href: pathOf(line.at), title: 'Show the lines around it', onclick }, time) : time,
        h('span.source', null, line.source, line.isError && ' (err)'),
        line.pieces.map(({ text, colour, isBold }) => h(isBold ? 'b' : 'span', { class: colour }, text)),
      );
      return line.row;
    });
  }

  /** Runs a change above the reader, and scrolls by as much as it has moved the text. */
  #keepingPlace(change) {
    const [height, top] = [this.#rows.offsetHeight, this.element.scrollTop];
    change();
    if (this.#rows.offsetHeight !== height) this.element.scrollTop = top + this.#rows.offsetHeight - height;
  }

  #prepend(lines, older) {
    const dropped = this.#buffer.prepend(lines, older);
    this.#keepingPlace(() => this.#rows.prepend(...this.#draw(lines)));
    for (const line of dropped) line.row?.remove();
  }

  #append(lines, newer) {
    const dropped = this.#buffer.append(lines, newer);
    this.#rows.append(...this.#draw(lines));
    this.#keepingPlace(() => {
      for (const line of dropped) line.row?.remove();
    });
  }

  #arrive(entry) {
    if (this.#arrived.push(parse(entry)) === 1) setTimeout(() => this.#showArrived(), 50);
  }

  #showArrived() {
    const lines = this.#buffer.unseen(this.#arrived.splice(0));
    if (!lines.length) return;
    const selection = getSelection();
    const isReading =
      this.#distanceToEnd > 40 || (!selection.isCollapsed && this.element.contains(selection.anchorNode));
    if (isReading && this.#buffer.isFull) {
      this.#buffer.newer = this.#buffer.resume();
    } else {
      this.#append(lines, null);
      if (!isReading) this.element.scrollTop = this.element.scrollHeight;
    }
    this.#refresh();
  }

  /** Follows the log while the buffer has its end, and labels both ends. */
  #refresh() {
    const { feed, search, to, follows } = this.#options;
    const { lines, older, newer } = this.#buffer;
    const isLoading = this.#isBusy && !this.#endFollowing;
    const isLive = follows && !search && !to;
    if (!isLive || newer || isLoading || this.#isClosed || document.hidden || (this.#hasFailed && !lines.length)) {
      this.#endFollowing?.();
      this.#endFollowing = null;
      this.#arrived = [];
    } else {
      this.#endFollowing ??= subscribe(
        () => {
          this.#arrived = [];
          return `${feed}&after=${this.#buffer.resume()}`;
        },
        (name, data) => (name === 'log' ? this.#arrive(data) : receive(name, data)),
        { onopen: () => receive('logs') },
      );
    }
    const label = (element, isEnabled, textContent) => Object.assign(element, { disabled: !isEnabled, textContent });
    const start = search ? 'The last matches' : to ? 'Start of the range' : 'Start of the log';
    label(this.#olderButton, older, older ? 'Older lines' : start);
    this.#olderButton.hidden = !lines.length && !older;
    const end = isLive ? 'New lines appear here' : 'End';
    const nothing = search
      ? 'No line matches'
      : isLive
        ? 'Nothing was written yet'
        : 'Nothing was written in this time';
    const rest = newer ? 'Newer lines' : this.#obstacle || (lines.length ? end : nothing);
    const state = isLoading ? 'Loading…' : this.#hasFailed ? 'The log could not be read. Try again' : rest;
    label(this.#newerButton, !isLoading && (newer || this.#hasFailed), state);
  }
}
