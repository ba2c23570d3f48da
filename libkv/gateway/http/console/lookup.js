// The box that lists keys, and shows a key's value and its replicas.
import { hexText, keyText, keyView, messageText, parseKey, utf8, valueView } from './bytes.js';
import { byId, errorText, html, update, valueOf } from './elements.js';

/** @typedef {(path: string) => Promise<Response>} Ask */

const KEYS_PER_PAGE = 100;

/** @type {(line: string, field: string) => Uint8Array} */
function bytesOf(line, field) {
  const record = JSON.parse(line);
  if (record.error) throw new Error(record.error);
  if (typeof record[field] === 'string') return utf8(record[field]);
  return Uint8Array.from(atob(record[`${field}_b64`]), (character) => character.charCodeAt(0));
}

/** @type {(key: Uint8Array) => string} */
const encoded = (key) => hexText(key, '%');

/** @type {(response: Response) => Promise<Node[]>} */
async function valuesView(response) {
  if (response.status === 200) return valueView(new Uint8Array(await response.arrayBuffer()));
  if (response.status !== 300) return [html('p', {}, messageText(await errorText(response)))];
  const values = (await response.text()).trim().split('\n').map((line) => bytesOf(line, 'value'));
  return [html('p', {}, `The key has ${values.length} siblings.`), ...values.flatMap(valueView)];
}

/** @type {(response: Response, key: Uint8Array) => Promise<Node>} */
async function replicasView(response, key) {
  if (response.status === 403) return html('p', {}, 'Replicas are shown only if the gateway has the role admin.');
  if (!response.ok) return html('p', {}, await errorText(response));
  // The gateway's notation leaves spaces and invisible characters as they are.
  return html('pre', {}, (await response.text()).trim().replace(/^key [^\n]*/, () => `key ${keyText(key)}`));
}

/** @type {(ask: Ask, keyspace: string, key: Uint8Array) => Promise<Node[]>} */
async function lookUp(ask, keyspace, key) {
  // The replicas come first, because a get repairs those that differ.
  const replicas = await replicasView(await ask(`console/explain?keyspace=${keyspace}&key=${encoded(key)}`), key);
  const values = await valuesView(await ask(`v1/${keyspace}/?key=${encoded(key)}`));
  return [...values, html('h3', {}, 'Replicas'), replicas];
}

/**
 * Shows the heading in the element, and the view below it once that has arrived, unless a later one has been requested.
 * @type {(id: string, heading: (Node | string)[], view: Promise<Node[]>) => Promise<void>}
 */
async function showIn(id, heading, view) {
  const placeholder = html('p', { class: 'hint' }, 'Looking…');
  // The focus would be lost with a button that is replaced.
  if (byId(id).contains(document.activeElement)) byId(id).focus();
  byId(id).replaceChildren(html('h3', {}, ...heading), placeholder);
  placeholder.replaceWith(...await view.catch((error) => [html('p', {}, `The lookup failed: ${error.message}`)]));
}

/**
 * Also scrolls to the value, because on a small screen the list of keys pushes it out of view.
 * @type {(ask: Ask, keyspace: string, key: Uint8Array) => Promise<void>}
 */
async function showValue(ask, keyspace, key) {
  const name = keyView(key);
  const shown = showIn('found', ['Value of ', name, ` in ${keyspace}`], lookUp(ask, keyspace, key));
  byId('found').scrollIntoView({ block: 'nearest' });
  await shown;
  // A later lookup may have replaced this one.
  if (name.isConnected) byId('found').scrollIntoView({ block: 'nearest' });
}

/** @type {(label: Node | string, onClick: () => unknown) => Node} */
function button(label, onClick) {
  const element = html('button', { type: 'button' }, label);
  element.addEventListener('click', onClick);
  return element;
}

/** @type {(ask: Ask, keyspace: string, prefix: Uint8Array, from: Uint8Array) => Promise<Node[]>} */
async function listKeys(ask, keyspace, prefix, from) {
  const response = await ask(`v1/${keyspace}/?keys&limit=${KEYS_PER_PAGE + 1}&prefix=${encoded(prefix)}&from=${encoded(from)}`);
  if (!response.ok) return [html('p', {}, await errorText(response))];
  const warning = response.headers.get('Kv-Warning');
  if (warning) return [html('p', {}, `The lookup failed: ${warning}`)];
  const keys = (await response.text()).split('\n').filter(Boolean).map((line) => bytesOf(line, 'key'));
  const [next] = keys.splice(KEYS_PER_PAGE);
  const items = keys.map((key) => html('li', {}, button(keyView(key), () => showValue(ask, keyspace, key))));
  return [
    keys.length ? html('ul', {}, ...items) : html('p', {}, 'No key has this prefix.'),
    ...(next ? [button('Next page', () => showKeys(ask, keyspace, prefix, next))] : []),
  ];
}

/** @type {(ask: Ask, keyspace: string, prefix: Uint8Array, from: Uint8Array) => Promise<void>} */
function showKeys(ask, keyspace, prefix, from) {
  const heading = [`Keys in ${keyspace}`, ...(prefix.length ? [' that begin with ', keyView(prefix)] : [])];
  return showIn('listed', heading, listKeys(ask, keyspace, prefix, from));
}

/** @param {Ask} ask */
export function startLookup(ask) {
  const typed = () => parseKey(valueOf('lookup-key'));
  byId('lookup').addEventListener('submit', (event) => {
    event.preventDefault();
    showValue(ask, valueOf('lookup-keyspace'), typed());
  });
  byId('list').addEventListener('click', () => showKeys(ask, valueOf('lookup-keyspace'), typed(), typed()));
}

/**
 * Offers the keyspaces. Only the user changes the choice, so a chosen keyspace stays on offer after it is dropped.
 * @param {import('./types.js').Status} status
 */
export function offerKeyspaces(status) {
  const select = /** @type {HTMLSelectElement} */ (byId('lookup-keyspace'));
  const chosen = select.value;
  const labels = new Map(status.keyspaces.map(({ name }) => [name, name]));
  if (chosen && !labels.has(chosen)) labels.set(chosen, `${chosen} (dropped)`);
  update(select, [...labels].map(([value, label]) => html('option', { value }, label)));
  if (chosen && select.value !== chosen) select.value = chosen;
}
