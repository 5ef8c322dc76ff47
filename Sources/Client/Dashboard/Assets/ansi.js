// Reads a terminal's escape sequences: ECMA-48, sections 5.4 and 8.3.117.

const esc = '\x1b';
const sequences = new RegExp(`${esc}(?:\\[([0-9;:?]*)([A-Za-z])|\\][^\x07${esc}]*(?:\x07|${esc}\\\\)?|[()].|.?)`, 'g');
const colours = [null, 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', null];

/**
 * Splits a line into pieces of text, each with its colour and weight. All other sequences are dropped.
 * @param {string} line
 * @returns {{ text: string, colour: string | null, isBold: boolean }[]}
 */
export function pieces(line) {
  const result = [];
  let [colour, isBold, start] = [null, false, 0];
  const take = (end) => end > start && result.push({ text: line.slice(start, end), colour, isBold });
  for (const match of line.matchAll(sequences)) {
    take(match.index);
    start = match.index + match[0].length;
    const codes = match[2] === 'm' ? match[1].split(';').map(Number) : [];
    while (codes.length) {
      const code = codes.shift();
      if (code === 0 || code === 39) colour = null;
      if (code === 0 || code === 1 || code === 22) isBold = code === 1;
      if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) colour = colours[code % 10];
      if (code !== 38 && code !== 48) continue;
      // Only the 16 basic colours are shown, because the others are unreadable in one of the themes.
      const [mode, index] = codes.splice(0, codes[0] === 2 ? 4 : 2);
      if (code === 38) colour = mode === 5 && index < 16 ? colours[index % 8] : null;
    }
  }
  take(line.length);
  return result;
}
