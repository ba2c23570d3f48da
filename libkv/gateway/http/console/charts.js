// The charts of the last two minutes. A point is the difference between two answers of the gateway.
import { byId, html, rateText, svg, timeText, update } from './elements.js';

/** @typedef {import('./types.js').Status} Status */
/** @typedef {import('./types.js').Member} Member */
/**
 * @typedef {Record<string, number>} Point
 * It covers the time from `since` to `seconds`, and has NaN where a series has no value.
 */
/** @typedef {{name: string, style: string}} Series */

const SPAN_SECONDS = 120;
/** A mean over a longer time would hide when the requests came. */
const POINT_SECONDS_MAX = 5;
const KINDS = /** @type {const} */ (['get', 'put', 'scan', 'transaction']);
/** @type {Series[]} */
const RATES = [
  ...KINDS.map((kind) => ({ name: `${kind}s`, style: kind })),
  { name: 'rejected', style: 'rejected' },
  { name: 'failed', style: 'failed' },
];
/** @type {Series[]} */
const LATENCIES = KINDS.flatMap((kind) => [{ name: `${kind} p50`, style: kind }, { name: `${kind} p99`, style: `${kind} thin` }]);

/** @type {Point[]} */
let points = [];
/** @type {?Status} */
let latest = null;

/** @type {(sums: Map<string, number>, name: string, count: number) => unknown} */
const add = (sums, name, count) => sums.set(name, (sums.get(name) || 0) + count);

/**
 * Returns a member's counters by name: one for each series of RATES, and `get 1048` for a bucket of latencies.
 * @type {(member: Member) => Map<string, number>}
 */
function countersOf(member) {
  /** @type {Map<string, number>} */
  const counters = new Map();
  for (const [kind, outcomes] of Object.entries(member.outcomes || {})) {
    add(counters, `${kind}s`, outcomes.ok + outcomes.conflict);
    add(counters, 'rejected', outcomes.rejected);
    add(counters, 'failed', outcomes.failed + outcomes.unknown);
  }
  for (const kind of KINDS) {
    for (const [edge, count] of member[`${kind}_us_counts`] || []) add(counters, `${kind} ${edge}`, count);
  }
  return counters;
}

/**
 * Sums up how far the counters have risen. A member that was away or has restarted adds nothing.
 * @type {(before: Status, after: Status) => Map<string, number>}
 */
function rises(before, after) {
  /** @type {Map<string, number>} */
  const sums = new Map();
  for (const member of after.members) {
    const earlier = before.members.find((each) => each.member === member.member);
    if (!earlier || !earlier.outcomes) continue;
    const old = countersOf(earlier);
    for (const [name, count] of countersOf(member)) add(sums, name, Math.max(0, count - (old.get(name) || 0)));
  }
  return sums;
}

/** @type {(sums: Map<string, number>, kind: string, fraction: number) => number} */
function percentile(sums, kind, fraction) {
  const buckets = [...sums].filter(([name, count]) => count > 0 && name.startsWith(`${kind} `))
    .map(([name, count]) => [Number(name.split(' ')[1]), count]).sort((a, b) => a[0] - b[0]);
  let left = fraction * buckets.reduce((sum, [, count]) => sum + count, 0);
  for (const [edge, count] of buckets) {
    left -= count;
    if (left <= 0) return edge;
  }
  return NaN;
}

/** @type {(before: Status, after: Status) => Point} */
function pointOf(before, after) {
  const sums = rises(before, after);
  /** @type {Point} */
  const point = { since: before.seconds, seconds: after.seconds };
  for (const { name } of RATES) point[name] = (sums.get(name) || 0) / (after.seconds - before.seconds);
  for (const kind of KINDS) {
    point[`${kind} p50`] = percentile(sums, kind, 0.5);
    point[`${kind} p99`] = percentile(sums, kind, 0.99);
  }
  return point;
}

/**
 * Returns the least round number that is not below `value`.
 * @type {(value: number) => number}
 */
function roundedUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 3, 4, 6, 8].find((step) => step * power >= value) || 10);
}

/** @type {(id: string, all: Series[], least: number, format: (value: number) => string) => void} */
function drawChart(id, all, least, format) {
  const [left, top, bottom] = [52, 8, 112];
  const width = Math.max(byId(id).clientWidth, 200);
  const now = latest ? latest.seconds : 0;
  const last = points.find((point) => point.seconds === now) || {};
  const most = roundedUp(Math.max(least, ...points.flatMap((point) => all.map(({ name }) => point[name] || 0))));
  /** @type {(value: number) => number} */
  const y = (value) => bottom - (value / most) * (bottom - top);
  /** @type {(name: string) => string} */
  const line = (name) => points.map((point, i) => {
    if (Number.isNaN(point[name])) return '';
    const x = width - 2 - ((now - point.seconds) / SPAN_SECONDS) * (width - 2 - left);
    const at = `${x.toFixed(1)} ${y(point[name]).toFixed(1)}`;
    const hasNeighbour = i > 0 && points[i - 1].seconds === point.since && !Number.isNaN(points[i - 1][name]);
    // A value without a neighbour is drawn as a short stroke.
    return hasNeighbour ? `L${at}` : `M${at}h-2h2`;
  }).join('');
  const picture = svg('svg', { class: 'chart', width, height: bottom + 18, 'aria-hidden': 'true' },
    ...[0, most / 2, most].flatMap((value) => [
      svg('line', { class: 'grid', x1: left, x2: width, y1: y(value), y2: y(value) }),
      svg('text', { x: left - 6, y: y(value) + 4, 'text-anchor': 'end' }, format(value)),
    ]),
    svg('text', { x: left, y: bottom + 15 }, '2 min ago'),
    svg('text', { x: width, y: bottom + 15, 'text-anchor': 'end' }, 'now'),
    ...[...all].reverse().map(({ name, style }) => svg('path', { class: `series ${style}`, d: line(name) })));
  const legend = html('div', { class: 'legend' }, ...all.map(({ name, style }) => html('span', {},
    svg('svg', { width: 26, height: 10 }, svg('path', { class: `series ${style}`, d: 'M0 5h26' })),
    `${name} `, html('b', {}, Number.isFinite(last[name]) ? format(last[name]) : '–'))));
  update(byId(id), [picture, legend]);
}

function draw() {
  drawChart('rates', RATES, 10, rateText);
  drawChart('latency', LATENCIES, 1000, timeText);
}

/**
 * @param {Status} status
 * @param {boolean} followsFailure Whether the previous request for a status failed. The charts then have a gap.
 */
export function showCharts(status, followsFailure) {
  if (!latest || status.cluster !== latest.cluster || status.seconds < latest.seconds) {
    points = [];
  } else if (!followsFailure && status.seconds > latest.seconds && status.seconds - latest.seconds <= POINT_SECONDS_MAX) {
    points.push(pointOf(latest, status));
  }
  points = points.filter((point) => status.seconds - point.seconds <= SPAN_SECONDS);
  latest = status;
  draw();
}

window.addEventListener('resize', draw);
