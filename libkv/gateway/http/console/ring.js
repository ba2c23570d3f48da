// The ring: partitions go round clockwise, and each replica is a band, the first one outermost.
import { byId, changeText, html, plural, svg, update } from './elements.js';

/** @typedef {import('./types.js').Status} Status */
/** @typedef {import('./types.js').Member} Member */
/** @typedef {import('./types.js').Placement} Placement */

const OUTER = 146;
const INNER = 66;

/** The member whose replicas are picked out, or 0. */
let selected = 0;
/** @type {?Status} */
let shown = null;

/** @type {(member: Member) => boolean} */
export const isDown = (member) => member.state === 'dead' || !member.daemons['kv-node'];

/**
 * Neighbours in number are far apart in hue, and none is red. A member that is down is hatched instead.
 * @type {(member: Member) => string}
 */
const fillOf = (member) =>
  (isDown(member) ? 'url(#hatch)' : `hsl(${35 + ((member.member * 173) % 280)} 48% var(--member-lightness))`);

/** @type {(member: Member) => SVGElement} */
export const swatch = (member) => svg('svg', { width: 12, height: 12, 'aria-hidden': 'true' },
  svg('rect', { width: 12, height: 12, rx: 2, fill: fillOf(member) }));

/**
 * Returns the outline of a band's part, between two fractions of the circle.
 * @type {(outer: number, inner: number, from: number, to: number) => string}
 */
function sector(outer, inner, from, to) {
  /** @type {(radius: number, at: number) => string} */
  const point = (radius, at) =>
    `${(radius * Math.sin(2 * Math.PI * at)).toFixed(2)} ${(-radius * Math.cos(2 * Math.PI * at)).toFixed(2)}`;
  const end = Math.min(to, from + 0.9999);
  const isLarge = end - from > 0.5 ? 1 : 0;
  return `M${point(outer, from)}A${outer} ${outer} 0 ${isLarge} 1 ${point(outer, end)}` +
    `L${point(inner, end)}A${inner} ${inner} 0 ${isLarge} 0 ${point(inner, from)}Z`;
}

/**
 * Returns each member's outline. Under 0 are the marks of the partitions that move.
 * @type {(placement: Placement) => Map<number, string>}
 */
function outlines({ rows }) {
  /** @type {Map<number, string>} */
  const paths = new Map();
  /** @type {(member: number, path: string) => unknown} */
  const add = (member, path) => paths.set(member, (paths.get(member) || '') + path);
  const band = (OUTER - INNER) / Math.max(3, ...rows.map((row) => row.length));
  const gap = rows.length <= 256 ? 0.08 : 0;
  rows.forEach((row, partition) => {
    const from = (partition + gap) / rows.length;
    const to = (partition + 1) / rows.length;
    row.forEach(([owner, successor], slot) => {
      const outer = OUTER - slot * band;
      const inner = outer - band + 2;
      const middle = successor ? (outer + inner) / 2 : inner;
      if (owner) add(owner, sector(outer, middle, from, to));
      if (successor) add(successor, sector(middle, inner, from, to));
    });
    if (row.some(([, successor]) => successor)) add(0, sector(OUTER + 10, OUTER + 4, from, to));
  });
  return paths;
}

/** @type {(placement: Placement, status: Status) => Element[]} */
function placementView(placement, status) {
  const paths = outlines(placement);
  const replicas = placement.rows.flat();
  const down = new Set(status.members.filter(isDown).map((member) => member.member));
  const lost = replicas.filter(([owner]) => down.has(owner)).length;
  const moving = replicas.filter(([, successor]) => successor).length;
  const keyspaces = status.keyspaces.filter((each) => each.placement === placement.placement);
  const names = keyspaces.map((each) => each.name);
  const [first] = keyspaces;
  const n = first?.now ? changeText(first.now.n, first.n) : Math.max(...placement.rows.map((row) => row.length));
  const notes = [
    status.placements.length > 1 ? `Keyspaces: ${names.join(', ')}.` : '',
    lost ? `Hatched: ${plural(lost, 'replica')} on members that are down.` : '',
    moving ? `Marked on the rim: ${plural(moving, 'replica')} on the move.` : '',
  ].join(' ').trim() || 'All replicas are up, and none is moving.';
  const picture = svg('svg', { class: 'ring', viewBox: '-160 -160 320 320', role: 'img', 'aria-label': notes },
    svg('defs', {}, svg('pattern',
      { id: 'hatch', width: 5, height: 5, patternUnits: 'userSpaceOnUse', patternTransform: 'rotate(45)' },
      svg('rect', { class: 'hatch-ground', width: 5, height: 5 }),
      svg('rect', { class: 'hatch-line', width: 2, height: 5 }))),
    ...status.members.map((member) => svg('path', {
      d: paths.get(member.member) || '',
      fill: fillOf(member),
      class: selected && selected !== member.member ? 'faint' : '',
    }, svg('title', {}, `member ${member.member}`))),
    svg('path', { class: 'moves', d: paths.get(0) || '' }),
    svg('text', { y: -3 }, plural(placement.rows.length, 'partition')),
    svg('text', { y: 15 }, `N = ${n}`));
  return [picture, html('p', { class: 'hint' }, notes)];
}

/** @param {Status} status */
export function showRing(status) {
  shown = status;
  if (!status.members.some((member) => member.member === selected)) selected = 0;
  const legend = html('div', { class: 'legend' }, ...status.members.map((member) => html('button', {
    'data-id': member.member,
    'aria-pressed': String(selected === member.member),
    title: `Pick out the replicas of member ${member.member}`,
  }, swatch(member), `${member.member}${isDown(member) ? ' ✕' : ''}`)));
  update(byId('ring'), [...status.placements.flatMap((each) => placementView(each, status)), legend]);
}

byId('ring').addEventListener('click', (event) => {
  const button = /** @type {Element} */ (event.target).closest('button');
  if (!button || !shown) return;
  const member = Number(button.dataset.id);
  selected = selected === member ? 0 : member;
  showRing(shown);
});
