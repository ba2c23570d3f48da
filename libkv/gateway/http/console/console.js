// Asks the gateway for the cluster's status once a second, and shows it.
import { showCharts } from './charts.js';
import { ageText, byId, errorText, html, stateLabel, update, valueOf } from './elements.js';
import { offerKeyspaces, startLookup } from './lookup.js';
import { showRing } from './ring.js';
import { problemOf, showKeyspaces, showMembers, showTraffic } from './tables.js';

/** @typedef {import('./types.js').Status} Status */

const PAUSE_MILLISECONDS = 1000;
/** A survey takes some seconds while a member does not answer. */
const STALE_SECONDS = 7;
const TIMEOUT_MILLISECONDS = 20000;
const UNREACHABLE = 'The gateway cannot reach the cluster.';

/** When the last status came, or the page was loaded. */
let updatedAt = Date.now();
/** Why the last request failed; empty if it did not. */
let failure = '';
let title = 'kv';

/** @type {import('./lookup.js').Ask} */
function ask(path) {
  const token = sessionStorage.getItem('token');
  const timeout = new AbortController();
  setTimeout(() => timeout.abort(), TIMEOUT_MILLISECONDS);
  // A header holds bytes, so the token's UTF-8 goes in byte by byte.
  const bytes = String.fromCharCode(...new TextEncoder().encode(token || ''));
  return fetch(path, { headers: token ? { Authorization: `Bearer ${bytes}` } : {}, cache: 'no-store', signal: timeout.signal });
}

/** @param {Status} status */
function showVerdict(status) {
  const members = status.members.filter(problemOf).map((member) =>
    `member ${member.member}${member.host ? ` on ${member.host}` : ''} is ${problemOf(member)}`);
  const findings = [...members, ...status.troubles, ...status.disagreements];
  const word = status.health[0].toUpperCase() + status.health.slice(1);
  byId('verdict').hidden = false;
  byId('verdict').className = `card ${status.health}`;
  update(byId('verdict'), [
    html('p', {}, stateLabel(status.health, word), ` ${status.verdict}`),
    ...(findings.length ? [html('ul', {}, ...findings.map((text) => html('li', {}, text)))] : []),
    ...(status.next ? [html('p', {}, html('b', {}, 'Next step: '), html('code', {}, status.next))] : []),
  ]);
}

/** @param {Status} status */
function show(status) {
  title = `kv: ${status.health}`;
  byId('cluster').hidden = false;
  update(byId('identity'), [html('span', {}, `cluster ${status.cluster} · epoch ${status.epoch} · kv-http ${status.version}`)]);
  for (const part of [showVerdict, showRing, showCharts, showMembers, showKeyspaces, showTraffic, offerKeyspaces]) {
    part(status);
  }
}

/** @param {string} why */
function showUnreachable(why) {
  byId('verdict').hidden = false;
  byId('verdict').className = 'card failing';
  update(byId('verdict'), [
    html('p', {}, stateLabel('failing', 'Failing'), ` ${why}`),
    html('p', {}, html('b', {}, 'Next step: '), "check that the members run, and the gateway's endpoints and key."),
  ]);
}

function showStaleness() {
  const age = (Date.now() - updatedAt) / 1000;
  const isStale = byId('sign-in').hidden && (failure !== '' || age > STALE_SECONDS);
  const what = byId('cluster').hidden ? 'There is no data yet.' : `This page is stale: its data is ${ageText(age)} old.`;
  byId('stale').hidden = !isStale;
  byId('stale').textContent = isStale ? `▲ ${what} ${failure || 'The gateway is slow to answer.'}` : '';
  byId('cluster').classList.toggle('stale', isStale);
  byId('verdict').classList.toggle('stale', isStale && failure !== UNREACHABLE);
  document.title = isStale ? 'kv: stale' : title;
}

async function refresh() {
  const response = await ask('console/status');
  const needsToken = response.headers.get('WWW-Authenticate') === 'Bearer realm="kv"';
  byId('sign-in').hidden = !needsToken;
  if (response.ok) {
    show(await response.json());
    updatedAt = Date.now();
    failure = '';
  } else if (needsToken) {
    byId('cluster').hidden = byId('verdict').hidden = true;
    byId('sign-in-problem').textContent = sessionStorage.getItem('token') ? 'That token is wrong.' : '';
  } else if (response.headers.has('Kv-Health')) {
    showUnreachable((await response.text()).trim());
    failure = UNREACHABLE;
  } else {
    failure = `The state of the cluster is not known. ${await errorText(response)}`;
  }
}

async function refreshForEver() {
  await refresh().catch(() => { failure = 'The gateway does not answer.'; });
  showStaleness();
  setTimeout(refreshForEver, PAUSE_MILLISECONDS);
}

byId('sign-in').addEventListener('submit', (event) => {
  event.preventDefault();
  sessionStorage.setItem('token', valueOf('token').trim());
});
startLookup(ask);
setInterval(showStaleness, 1000);
refreshForEver();
