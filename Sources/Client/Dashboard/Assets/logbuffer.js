// The part of a log that the page holds, and the times from which it can be extended.

/**
 * A time of the API with nine digits of nanoseconds, so that times compare as text.
 * @param {string} time
 * @returns {string}
 */
export const exactTime = (time) => time.replace(/(?:\.(\d+))?Z$/, (_, digits = '') => `.${digits.padEnd(9, '0')}Z`);

/**
 * The latest time before an exact one, for a request that is to include that.
 * @param {string} time
 * @returns {string}
 */
export function justBefore(time) {
  const nanoseconds = Number(time.slice(-10, -1));
  if (nanoseconds > 0) return `${time.slice(0, -10)}${`${nanoseconds - 1}`.padStart(9, '0')}Z`;
  return `${new Date(Date.parse(time) - 1000).toISOString().slice(0, -4)}999999999Z`;
}

/** How far one service's lines may lag behind another's, in milliseconds. */
const mostLag = 10_000;
const identity = ({ source, at }) => `${source} ${at}`;

export class LogBuffer {
  /** @type {Map<string, number>} How many lines of each source and time will arrive a second time. */
  #repeats = new Map();
  /** @type {{ at: string }[]} Their times are exact. */
  lines = [];
  /** @type {string | null} Lines before this time can be fetched. */
  older = null;
  /** @type {string | null} Lines after this time can be fetched. */
  newer = null;

  /** @param {number} limit the number of lines beyond which those at the far end are dropped */
  constructor(limit) {
    this.limit = limit;
  }

  get isFull() {
    return this.lines.length >= this.limit;
  }

  /** Services are followed side by side, so the last line need not be the newest. */
  get newest() {
    return this.lines.reduce((time, { at }) => (at > time ? at : time), '');
  }

  /**
   * The time after which to read on. The newest line's would not do: more lines may have that time, and those of another
   * service an earlier one. So the read overlaps the buffer, and `unseen` takes the repeated lines out.
   * @returns {string} empty if the buffer is
   */
  resume() {
    if (!this.lines.length) return '';
    const lagging = exactTime(new Date(Date.parse(this.newest) - mostLag).toISOString());
    const start = lagging > this.lines[0].at ? lagging : this.lines[0].at;
    this.#repeats.clear();
    for (const key of this.lines.filter(({ at }) => at >= start).map(identity)) {
      this.#repeats.set(key, (this.#repeats.get(key) ?? 0) + 1);
    }
    return justBefore(start);
  }

  /** @param {{ at: string }[]} lines those that were read since `resume` */
  unseen(lines) {
    return lines.filter((line) => {
      const count = this.#repeats.get(identity(line));
      if (count) this.#repeats.set(identity(line), count - 1);
      return !count;
    });
  }

  /**
   * @param {{ at: string }[]} lines
   * @param {string | null} older
   * @returns {{ at: string }[]} the lines that were dropped from the end
   */
  prepend(lines, older) {
    this.lines = [...lines, ...this.lines];
    this.older = older;
    // Lines of one time stay together, because a time could not address some of them.
    let end = Math.max(this.limit, lines.length);
    while (end < this.lines.length && this.lines[end].at === this.lines[end - 1].at) end++;
    const dropped = this.lines.splice(end);
    if (dropped.length) this.newer = this.resume();
    return dropped;
  }

  /**
   * @param {{ at: string }[]} lines
   * @param {string | null} newer
   * @returns {{ at: string }[]} the lines that were dropped from the start
   */
  append(lines, newer) {
    this.lines = [...this.lines, ...lines];
    this.newer = newer;
    let start = Math.max(0, this.lines.length - this.limit);
    while (start > 0 && this.lines[start].at === this.lines[start - 1].at) start--;
    const dropped = this.lines.splice(0, start);
    if (dropped.length) this.older = this.lines[0].at;
    return dropped;
  }
}
