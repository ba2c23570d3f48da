// The charts of the last two minutes. A point is the difference between two answers of the gateway.
import { byId, html, rateText, svg, timeText, update } from './elements.js';

/** @typedef {import('./types.js').Status} Status */
/** @typedef {import('./types.js').Member} Member */
/** @typedef {Record<string, number>} Point It has `seconds`, and NaN where a series has no value. */
/** @typedef {{name: string, style: string}} Series */

const SPAN_SECONDS = 120;
/** @type {Series[]} */
const RATES = [
  { name: 'gets', style: 'get' },
  { name: 'puts', style: 'put dashed' },
  { name: 'scans', style: 'scan dotted' },
  { name: 'failed', style: 'failed dash-dotted' },
];
/** @type {Series[]} */
const LATENCIES = [
  { name: 'get p50', style: 'get' },
  { name: 'get p99', style: 'get dotted' },
  { name: 'put p50', style: 'put dashed' },
  { name: 'put p99', style: 'put dash-dotted' },
];

/** @type {Point[]} */
let points = [];
/** @type {?Status} */
let previous = null;

/**
 * Returns a member's counters by name: `get`, `failed`, and `get 1048` for a bucket of latencies.
 * @type {(member: Member) => Map<string, number>}
 */
function countersOf(member) {
  const counters = new Map([['failed', 0]]);
  for (const [kind, outcomes] of Object.entries(member.outcomes || {})) {
    counters.set(kind, Object.values(outcomes).reduce((sum, count) => sum + count, 0));
    counters.set('failed', (counters.get('failed') || 0) + outcomes.failed + outcomes.unknown);
  }
  for (const [edge, count] of member.get_us_counts || []) counters.set(`get ${edge}`, count);
  for (const [edge, count] of member.put_us_counts || []) counters.set(`put ${edge}`, count);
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
    for (const [name, count] of countersOf(member)) {
      sums.set(name, (sums.get(name) || 0) + Math.max(0, count - (old.get(name) || 0)));
    }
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
  /** @type {(name: string) => number} */
  const rate = (name) => (sums.get(name) || 0) / (after.seconds - before.seconds);
  return {
    seconds: after.seconds,
    gets: rate('get'),
    puts: rate('put'),
    scans: rate('scan'),
    failed: rate('failed'),
    'get p50': percentile(sums, 'get', 0.5),
    'get p99': percentile(sums, 'get', 0.99),
    'put p50': percentile(sums, 'put', 0.5),
    'put p99': percentile(sums, 'put', 0.99),
  };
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
  const last = points[points.length - 1] || {};
  const most = roundedUp(Math.max(least, ...points.flatMap((point) => all.map(({ name }) => point[name] || 0))));
  /** @type {(value: number) => number} */
  const y = (value) => bottom - (value / most) * (bottom - top);
  /** @type {(name: string) => string} */
  const line = (name) => points.map((point, i) => {
    if (Number.isNaN(point[name])) return '';
    const x = width - 2 - ((last.seconds - point.seconds) / SPAN_SECONDS) * (width - 2 - left);
    const at = `${x.toFixed(1)} ${y(point[name]).toFixed(1)}`;
    // A value without a neighbour is drawn as a short stroke.
    return i === 0 || Number.isNaN(points[i - 1][name]) ? `M${at}h-2h2` : `L${at}`;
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

/** @param {Status} status */
export function showCharts(status) {
  if (previous && (status.cluster !== previous.cluster || status.seconds < previous.seconds)) {
    points = [];
  } else if (previous && status.seconds > previous.seconds) {
    points = [...points, pointOf(previous, status)].filter((point) => status.seconds - point.seconds <= SPAN_SECONDS);
  }
  previous = status;
  draw();
}

window.addEventListener('resize', draw);
