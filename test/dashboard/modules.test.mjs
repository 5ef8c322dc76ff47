// Unit tests of the dashboard's modules that need no browser: node --test test/dashboard/modules.test.mjs
import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

// Node takes a .js file for a module only below a package.json, and the page has none.
function load(name) {
  const text = readFileSync(new URL(`../../Sources/Client/Dashboard/Assets/${name}.js`, import.meta.url));
  return import(`data:text/javascript;base64,${text.toString('base64')}`);
}
process.env.TZ = 'Europe/Berlin';
const { pointAt, timeTicks, unbrokenRuns, valueTicks } = await load('scales');
const { exactTime, justBefore, LogBuffer } = await load('logbuffer');
const { pieces } = await load('ansi');
const { readEvents } = await load('server');

test('a scale has round values that reach the peak', () => {
  deepEqual(valueTicks(4), [0, 1, 2, 3, 4]);
  deepEqual(valueTicks(130), [0, 50, 100, 150]);
  deepEqual(
    valueTicks(70 * 2 ** 20, 1024).map((value) => value / 2 ** 20),
    [0, 20, 40, 60, 80],
  );
  deepEqual(valueTicks(0), [0, 1]);
  for (let peak = 0.01; peak < 1e13; peak *= 1.37) {
    const values = valueTicks(peak, 1024);
    ok(values.at(-1) >= peak && values.length >= 2 && values.length <= 5, `${peak}: ${values}`);
  }
});

test('times stay round across a change of daylight saving time', () => {
  const { times } = timeTicks(Date.parse('2027-03-27T20:10:00+01:00'), Date.parse('2027-03-28T20:10:00+02:00'));
  deepEqual(
    times.map((time) => new Date(time).getHours()),
    [0, 6, 12, 18],
  );
});

test('a finger finds the peak beside it, and nothing in a gap', () => {
  const points = [1, 9, 2].map((peak, index) => ({ from: index * 10, to: index * 10 + 10, peak }));
  equal(pointAt(points, 5, 0).peak, 1);
  equal(pointAt(points, 5, 6).peak, 9);
  equal(pointAt(points, 100, 6), undefined);
});

test('the line breaks where nothing was recorded', () => {
  const points = [0, 300_000, 900_000].map((from) => ({ from, to: from + 300_000 }));
  deepEqual(
    unbrokenRuns(points).map((run) => run.length),
    [2, 1],
  );
});

test('times of any precision compare as text', () => {
  const times = ['03:00:00Z', '03:00:00.250Z', '03:00:00.250001Z'].map(exactTime);
  deepEqual([...times].sort(), times);
  equal(times[0], '03:00:00.000000000Z');
});

const second = (digit) => `2027-01-01T00:00:0${digit}.000000000Z`;
const lines = (times, source = 'a') => [...times].map((digit) => ({ at: second(digit), source }));
const timesOf = (list) => list.map(({ at }) => at[18]).join('');

test('a full buffer drops its oldest lines, and can fetch them again', () => {
  const buffer = new LogBuffer(3);
  buffer.append(lines('123'), null);
  equal(timesOf(buffer.append(lines('45'), null)), '12');
  deepEqual([timesOf(buffer.lines), buffer.older, buffer.newer], ['345', second(3), null]);
});

test('older lines push the newest out, and the buffer no longer has the end', () => {
  const buffer = new LogBuffer(3);
  buffer.append(lines('345'), null);
  equal(timesOf(buffer.prepend(lines('12'), null)), '45');
  deepEqual([timesOf(buffer.lines), buffer.older, buffer.newer], ['123', null, justBefore(second(1))]);
});

test('lines of one time are dropped together or not at all', () => {
  const buffer = new LogBuffer(3);
  equal(timesOf(buffer.append(lines('12223'), null)), '1');
  equal(timesOf(buffer.prepend(lines('1'), null)), '3');
});

test('a line that arrives late moves no other, and does not set the time back', () => {
  const buffer = new LogBuffer(9);
  buffer.append(lines('132'), null);
  deepEqual([timesOf(buffer.lines), buffer.newest], ['132', second(3)]);
});

test('a resumed read has the rest of a time, and a late service, but no line twice', () => {
  const buffer = new LogBuffer(9);
  buffer.append(lines('133'), null);
  equal(buffer.resume(), '2027-01-01T00:00:00.999999999Z');
  equal(timesOf(buffer.unseen([...lines('1'), ...lines('2', 'b'), ...lines('3334')])), '234');
});

test('colours are kept, and every other sequence is dropped', () => {
  const line = '\x1b[1;31mno\x1b[0m <b>\x1b[2K\x1b]0;title\x07\x1b[38;2;1;31;32mrgb\x1b[38;5;2mok\x1b';
  deepEqual(pieces(line).map(Object.values), [
    ['no', 'red', true],
    [' <b>', null, false],
    ['rgb', null, false],
    ['ok', 'green', false],
  ]);
});

test('a feed that falls silent fails within a minute', async (context) => {
  const timers = [];
  context.mock.method(globalThis, 'setTimeout', (run, delay, value) => timers.push({ delay, end: () => run(value) }));
  context.mock.method(globalThis, 'clearTimeout', () => {});
  const body = new ReadableStream({ start: (stream) => stream.enqueue(Buffer.from('event: status\ndata: 1\n\n')) });
  const events = [];
  const reading = readEvents({ body }, (...event) => events.push(event));
  await new Promise(setImmediate);
  deepEqual(events, [['status', 1]]);
  ok(timers.at(-1).delay < 60_000);
  timers.at(-1).end();
  await rejects(reading, /does not answer/);
});
