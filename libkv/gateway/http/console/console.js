// Asks the gateway for the cluster's status once a second, and shows it.
import { utf8 } from './bytes.js';
import { showCharts } from './charts.js';
import { ageText, byId, errorText, html, stateLabel, update, valueOf } from './elements.js';
import { offerKeyspaces, startLookup } from './lookup.js';
import { showRing } from './ring.js';
import { showKeyspaces, showMembers, showTraffic } from './tables.js';

/** @typedef {import('./types.js').Status} Status */
/**
 * How a request for the status has ended. Only the last outcome decides what the page claims about the present.
 * @typedef {{kind: 'status', health: string} | {kind: 'token-refused', token: string} | {kind: 'cluster-unreachable'} |
 *   {kind: 'unknown', why: string}} Outcome
 */

const PAUSE_MILLISECONDS = 1000;
/** A survey takes some seconds while a member does not answer. */
const STALE_SECONDS = 7;
const TIMEOUT_MILLISECONDS = 20000;

/** @type {?Outcome} */
let outcome = null;
/** When the last request ended, and when the last status came. */
let outcomeAt = Date.now();
let statusAt = Date.now();

const storedToken = () => sessionStorage.getItem('token') || '';

/** @type {import('./lookup.js').Ask} */
function ask(path) {
  const timeout = new AbortController();
  setTimeout(() => timeout.abort(), TIMEOUT_MILLISECONDS);
  // A header holds bytes, so the token's UTF-8 goes in byte by byte.
  const token = String.fromCharCode(...utf8(storedToken()));
  return fetch(path, { headers: token ? { Authorization: `Bearer ${token}` } : {}, cache: 'no-store', signal: timeout.signal })
    .catch(() => { throw new Error('The gateway does not answer.'); });
}

/** @type {(finding: import('./types.js').Finding) => Node} */
const findingView = ({ code, severity, evidence, cure }) => html('li', {},
  html('div', {}, stateLabel(severity, severity), ' ', html('b', {}, code), `: ${evidence}`),
  ...(cure ? [html('div', {}, 'Cure: ', html('code', {}, cure))] : []));

/** @type {(status: Status) => Node[]} */
const findingsView = (status) => [...status.findings.map(findingView), ...status.disagreements.map((text) => html('li', {}, text))];

/** @type {(health: Status['health'], text: string, findings: Node[], next: Node | string) => void} */
function showVerdict(health, text, findings, next) {
  byId('verdict').hidden = false;
  byId('verdict').className = `card ${health}`;
  update(byId('verdict'), [
    html('p', {}, stateLabel(health, health[0].toUpperCase() + health.slice(1)), ` ${text}`),
    ...(findings.length ? [html('ul', {}, ...findings)] : []),
    ...(next ? [html('p', {}, html('b', {}, 'Next step: '), next)] : []),
  ]);
}

/** @param {Status} status */
function showStatus(status) {
  byId('cluster').hidden = byId('identity').hidden = false;
  byId('cluster').classList.toggle('without-keys', !status.reads_keys);
  update(byId('identity'), [html('span', {}, `cluster ${status.cluster} · epoch ${status.epoch} · kv-http ${status.version}`)]);
  showVerdict(status.health, status.verdict, findingsView(status), status.next && html('code', {}, status.next));
  showCharts(status, outcome?.kind !== 'status');
  for (const part of [showRing, showMembers, showKeyspaces, showTraffic, offerKeyspaces]) part(status);
  statusAt = Date.now();
}

/** @param {string} why Why the page's data is not current, or empty if it is. */
function showStaleness(why) {
  const age = ageText((Date.now() - statusAt) / 1000);
  const what = byId('cluster').hidden ? 'There is no data.' : `This page is stale: its data is ${age} old.`;
  byId('stale').hidden = !why;
  byId('stale').textContent = why && `▲ ${what} ${why}`;
  byId('cluster').classList.toggle('stale', why !== '');
}

function showOutcome() {
  /** @type {?Outcome} */
  const now = Date.now() - outcomeAt > 1000 * STALE_SECONDS && outcome?.kind !== 'unknown'
    ? { kind: 'unknown', why: 'The gateway is slow to answer.' } : outcome;
  if (!now) return;
  const isTokenWrong = now.kind === 'token-refused' && now.token !== '' && now.token === storedToken();
  byId('sign-in-problem').textContent = isTokenWrong ? 'That token is wrong.' : '';
  byId('verdict').classList.toggle('stale', now.kind === 'unknown');
  if (now.kind === 'unknown') {
    document.title = 'kv: stale';
    showStaleness(now.why);
  } else if (now.kind === 'cluster-unreachable') {
    document.title = 'kv: failing';
    showStaleness('The gateway cannot reach the cluster.');
  } else {
    document.title = now.kind === 'status' ? `kv: ${now.health}` : 'kv: sign in';
    showStaleness('');
  }
}

/** @type {() => Promise<Outcome>} */
async function refresh() {
  const token = storedToken();
  const response = await ask('console/status');
  if (response.headers.get('WWW-Authenticate') === 'Bearer realm="kv"') {
    byId('sign-in').hidden = false;
    byId('cluster').hidden = byId('verdict').hidden = byId('identity').hidden = true;
    return { kind: 'token-refused', token };
  }
  if (!response.ok && !response.headers.has('Kv-Health')) throw new Error(await errorText(response));
  byId('sign-in').hidden = true;
  if (!response.ok) {
    showVerdict('failing', (await response.text()).trim(), [], "check that the members run, and the gateway's endpoints and key.");
    return { kind: 'cluster-unreachable' };
  }
  const status = await response.json();
  showStatus(status);
  return { kind: 'status', health: status.health };
}

async function refreshForEver() {
  try {
    outcome = await refresh();
  } catch (error) {
    outcome = { kind: 'unknown', why: `The state of the cluster is not known. ${/** @type {Error} */ (error).message}` };
  }
  outcomeAt = Date.now();
  showOutcome();
  setTimeout(refreshForEver, PAUSE_MILLISECONDS);
}

byId('sign-in').addEventListener('submit', (event) => {
  event.preventDefault();
  sessionStorage.setItem('token', valueOf('token').trim());
  showOutcome();
});
startLookup(ask);
setInterval(showOutcome, 1000);
refreshForEver();
