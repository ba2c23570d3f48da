// The tables of members, keyspaces and traffic.
import { keyText, keyView, parseKey, utf8 } from './bytes.js';
import {
  ageText, byId, changeText, countText, durationText, html, percentText, rateText, sizeText, stateLabel, timeText, update,
} from './elements.js';
import { isDown, swatch } from './ring.js';

/** @typedef {import('./types.js').Status} Status */
/** @typedef {import('./types.js').Member} Member */
/** @typedef {import('./types.js').Keyspace} Keyspace */
/**
 * @template Row
 * @typedef {{title: string, help?: string, isNumber?: boolean, cell: (row: Row) => Node | string}} Column
 */

/** A longer name does not fit while the keyspaces share a row of the page with the lookup. */
const SHORT_NAME_LENGTH_MAX = 12;

/**
 * @template Row
 * @param {Column<Row>[]} columns
 * @param {Row[]} rows
 */
function table(columns, rows) {
  /** @type {(column: Column<Row>) => string} */
  const style = (column) => (column.isNumber ? 'number' : '');
  const head = columns.map((column) =>
    html('th', { class: style(column), scope: 'col', title: column.help || '' }, column.title));
  const body = rows.map((row) =>
    html('tr', {}, ...columns.map((column) => html('td', { class: style(column), 'data-title': column.title }, column.cell(row)))));
  return html('table', {}, html('thead', {}, html('tr', {}, ...head)), html('tbody', {}, ...body));
}

/**
 * @template Row
 * @param {string} title
 * @param {string} help
 * @param {(row: Row) => number | null | undefined} value
 * @param {(value: number, row: Row) => string} format
 * @returns {Column<Row>}
 */
function numbers(title, help, value, format = countText) {
  /** @type {(number: unknown, row: Row) => string} */
  const text = (number, row) => (typeof number === 'number' ? format(number, row) : '–');
  return { title, help, isNumber: true, cell: (row) => text(value(row), row) };
}

/**
 * Returns what is wrong with a member, to follow its number; empty if nothing is.
 * @type {(member: Member) => string}
 */
function problemOf(member) {
  const missing = Object.keys(member.daemons).filter((daemon) => !member.daemons[daemon]);
  if (member.state === 'dead') return 'declared dead';
  if (missing.length === Object.keys(member.daemons).length) return 'down';
  if (missing.length > 0) return `without ${missing.join(', ')}`;
  return member.disk_is_full ? 'out of disk space' : '';
}

/** @type {(member: Member) => Node} */
function stateOf(member) {
  const problem = problemOf(member);
  if (problem) return stateLabel(isDown(member) ? 'failing' : 'degraded', problem);
  return stateLabel('healthy', member.state === 'active' ? 'up' : `up, ${member.state}`);
}

/** @param {Status} status */
export function showMembers(status) {
  /** @type {Column<Member>[]} */
  const columns = [
    { title: 'Member', cell: (row) => html('span', {}, swatch(row), String(row.member)) },
    { title: 'State', cell: stateOf },
    { title: 'Host', cell: (row) => row.host },
    { title: 'Data centre, rack', cell: (row) => [row.dc, row.rack].filter(Boolean).join(', ') },
    {
      title: 'Version',
      help: 'The version of its kv-node',
      cell: (row) => row.version || '–',
    },
    { title: 'Voter', cell: (row) => (status.voters.includes(row.member) ? 'yes' : '') },
    numbers('Replicas', 'The partitions that it holds', (row) => row.slots),
    numbers('Keys', 'Including deleted keys that are not yet purged', (row) => row.keys),
    numbers('Disk', 'Tables and commit log', (row) => row.disk_bytes, sizeText),
    numbers('Free', 'The free space of its file system', (row) => row.disk_free_bytes, sizeText),
    numbers('Answers in', 'The mean time of its kv-node, as coordinators see it', (row) => row.answer_us, timeText),
    numbers('Hints', 'Writes that it keeps for other members', (row) => row.hints),
    numbers('Owed', 'Repairs that it owes to other members', (row) => row.owed),
    numbers('Refilling', 'Replicas that are getting lost data back', (row) => row.refilling),
    numbers('Proven equal', 'The age of its oldest proof that replicas agree', (row) => row.seconds_since_proven_equal,
      (seconds) => `${ageText(seconds)} ago`),
  ];
  update(byId('members'), [table(columns, status.members)]);
}

/** @type {(keyspace: Keyspace) => string} */
const kindOf = ({ kind, strict, lww, group_by: separator }) =>
  [kind, strict && 'strict', lww && 'lww', separator && `groups by ${keyText(utf8(separator))}`].filter(Boolean).join(', ');

/**
 * Shows three plain numbers as `3/2/2`. With a change or a named quorum, N, R and W each get a line.
 * @type {(keyspace: Keyspace) => Node | string}
 */
function quorumsOf(keyspace) {
  const now = keyspace.now ?? keyspace;
  const texts = [
    changeText(now.n, keyspace.n),
    changeText(now.r_quorum ?? now.r, keyspace.r_quorum ?? keyspace.r),
    keyspace.w_quorum ?? changeText(now.w, keyspace.w),
  ];
  if (texts.every((text) => /^\d+$/.test(text))) return texts.join('/');
  return html('div', {}, ...texts.map((text, i) => html('div', {}, `${'NRW'[i]} ${text}`)));
}

/**
 * Lists the settings that make a keyspace refuse requests or lose values.
 * @type {(keyspace: Keyspace) => Node}
 */
function limitsOf(keyspace) {
  const { bytes_max: limit, limit_used_ratio: used = 0, ttl_seconds: ttl } = keyspace;
  /** @type {(Node | string)[]} */
  const limits = [];
  if (keyspace.read_only) limits.push('read-only');
  if (limit) limits.push(used >= 1 ? stateLabel('degraded', `full at ${sizeText(limit)}`) : `${percentText(used)} of ${sizeText(limit)}`);
  if (ttl) limits.push(`ttl ${durationText(ttl)}`);
  if (keyspace.protected) limits.push('protected');
  return html('div', {}, ...limits.map((each) => html('div', {}, each)));
}

/** @param {Status} status */
export function showKeyspaces(status) {
  /** @type {(format: (value: number) => string) => (value: number, row: Keyspace) => string} */
  const marked = (format) => (value, row) => `${row.is_estimate ? '≈ ' : ''}${format(value)}`;
  /** @type {Column<Keyspace>[]} */
  const columns = [
    { title: 'Name', cell: (row) => row.name },
    { title: 'Kind', cell: kindOf },
    { title: 'N/R/W', help: 'An arrow leads from the present value to the final one', cell: quorumsOf },
    numbers('Keys', 'Keys that have a value', (row) => row.keys, marked(countText)),
    numbers('Size', 'Keys and values', (row) => row.bytes, marked(sizeText)),
    { title: 'Limits', help: 'A size limit shows the use at the member that is nearest to its share', cell: limitsOf },
  ];
  byId('cluster').classList.toggle('long-names', status.keyspaces.some(({ name }) => name.length > SHORT_NAME_LENGTH_MAX));
  update(byId('keyspaces'), [table(columns, status.keyspaces)]);
}

/** @param {Status} status */
export function showTraffic(status) {
  /** @typedef {import('./types.js').Traffic} Traffic */
  /** @type {(title: string, name: string) => Column<Traffic>} */
  const text = (title, name) => ({ title, cell: (row) => String(row[name]) });
  /** @type {(title: string, help: string, name: string, format: (value: number) => string) => Column<Traffic>} */
  const number = (title, help, name, format) => numbers(title, help, (row) => Number(row[name]), format);
  /** @type {(id: string, columns: Column<Traffic>[], rows: Traffic[]) => void} */
  const show = (id, columns, rows) => update(byId(id), [rows.length > 0 ? table(columns, rows) : html('p', {}, 'None.')]);
  const client = text('Client', 'client');
  const subject = [client, text('Kind', 'kind'), text('Keyspace', 'keyspace')];
  // The gateway's notation leaves spaces and invisible characters as they are.
  if (status.reads_keys) subject.push({ title: 'Key', cell: (row) => (row.key ? keyView(parseKey(String(row.key))) : '–') });
  const load = [
    number('Load', 'Its share of the estimated work', 'load', percentText),
    number('Requests/s', 'Including refused ones', 'requests_per_second', rateText),
  ];
  show('clients', [
    client,
    ...load,
    number('In/s', 'Keys and values that it has sent', 'bytes_in_per_second', sizeText),
    number('Out/s', 'Values that it has received', 'bytes_out_per_second', sizeText),
    number('Delayed/s', 'Requests that waited in queues for 250 ms or more', 'delayed_per_second', rateText),
    number('Refused/s', 'Requests that were answered with busy', 'refused_per_second', rateText),
  ], status.clients);
  show('hot-keys', [...subject, ...load, number('Bytes/s', 'Sent and received', 'bytes_per_second', sizeText)],
    (status.hot_keys || []).slice(0, 10));
  show('slow-requests', [
    ...subject,
    text('Answer', 'answer'),
    text('Waited for', 'waited_for'),
    number('Took', 'Including its waits in queues', 'took_us', timeText),
    number('Ended', 'When it was answered', 'age_us', (microseconds) => `${ageText(microseconds / 1e6)} ago`),
  ], status.slow_requests);
}
