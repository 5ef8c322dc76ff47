// The part of a log that the page holds, and the times from which it can be extended.

/**
 * A time of the API with nine digits of nanoseconds, so that times compare as text.
 * @param {string} time
 * @returns {string}
 */
export const exactTime = (time) => time.replace(/(?:\.(\d+))?Z$/, (_, digits = '') => `.${digits.padEnd(9, '0')}Z`);

export class LogBuffer {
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
    if (dropped.length) this.newer = this.newest;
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
