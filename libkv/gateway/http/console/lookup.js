// The box that lists keys, and shows a key's value and its replicas.
import { byId, errorText, html, plural, update, valueOf } from './elements.js';

/** @typedef {(path: string) => Promise<Response>} Ask */

const SHOWN_BYTES_MAX = 4096;
const KEYS_PER_PAGE = 100;

/** @type {(bytes: Uint8Array) => Node[]} */
function valueView(bytes) {
  const start = bytes.subarray(0, SHOWN_BYTES_MAX);
  let note = plural(bytes.length, 'byte');
  if (start.length < bytes.length) note += `; the first ${plural(start.length, 'byte')} are shown`;
  let text;
  try {
    // As a stream, the text may end within a character.
    text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(start, { stream: start.length < bytes.length });
  } catch (notText) {
    text = [...start].map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    note += ', in hexadecimal';
  }
  return [html('pre', { class: 'value' }, text), html('p', { class: 'hint' }, note)];
}

/** @type {(line: string, field: string) => Uint8Array} */
function bytesOf(line, field) {
  const record = JSON.parse(line);
  if (record.error) throw new Error(record.error);
  if (typeof record[field] === 'string') return new TextEncoder().encode(record[field]);
  return Uint8Array.from(atob(record[`${field}_b64`]), (character) => character.charCodeAt(0));
}

/** @type {(key: Uint8Array) => string} */
const encoded = (key) => [...key].map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join('');

/** @type {(key: Uint8Array) => Node} */
const keyView = (key) => html('code', {}, new TextDecoder().decode(key));

/** @type {(response: Response) => Promise<Node[]>} */
async function valuesView(response) {
  if (response.status === 200) return valueView(new Uint8Array(await response.arrayBuffer()));
  if (response.status !== 300) return [html('p', {}, await errorText(response))];
  const values = (await response.text()).trim().split('\n').map((line) => bytesOf(line, 'value'));
  return [html('p', {}, `The key has ${values.length} siblings.`), ...values.flatMap(valueView)];
}

/** @type {(response: Response) => Promise<Node>} */
async function replicasView(response) {
  if (response.status === 403) return html('p', {}, 'Replicas are shown only if the gateway has the role admin.');
  return response.ok ? html('pre', {}, (await response.text()).trim()) : html('p', {}, await errorText(response));
}

/** @type {(ask: Ask, keyspace: string, key: Uint8Array) => Promise<Node[]>} */
async function lookUp(ask, keyspace, key) {
  // The replicas come first, because a get repairs those that differ.
  const replicas = await replicasView(await ask(`console/explain?keyspace=${keyspace}&key=${encoded(key)}`));
  const values = await valuesView(await ask(`v1/${keyspace}/?key=${encoded(key)}`));
  return [html('h3', {}, 'Value of ', keyView(key)), ...values, html('h3', {}, 'Replicas'), replicas];
}

/**
 * Shows the view in the element once it has arrived, unless a later one has been requested.
 * @type {(id: string, view: Promise<Node[]>) => Promise<void>}
 */
async function showIn(id, view) {
  const placeholder = html('p', { class: 'hint' }, 'Looking…');
  byId(id).replaceChildren(placeholder);
  placeholder.replaceWith(...await view.catch((error) => [html('p', {}, `The lookup failed: ${error.message}`)]));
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
  const items = keys.map((key) => html('li', {}, button(keyView(key), () => showIn('found', lookUp(ask, keyspace, key)))));
  return [
    keys.length ? html('ul', {}, ...items) : html('p', {}, 'No key has this prefix.'),
    ...(next ? [button('Next page', () => showIn('listed', listKeys(ask, keyspace, prefix, next)))] : []),
  ];
}

/** @param {Ask} ask */
export function startLookup(ask) {
  const typed = () => new TextEncoder().encode(valueOf('lookup-key'));
  byId('lookup').addEventListener('submit', (event) => {
    event.preventDefault();
    showIn('found', lookUp(ask, valueOf('lookup-keyspace'), typed()));
  });
  byId('list').addEventListener('click', () => showIn('listed', listKeys(ask, valueOf('lookup-keyspace'), typed(), typed())));
}

/** @param {import('./types.js').Status} status */
export function offerKeyspaces(status) {
  update(byId('lookup-keyspace'), status.keyspaces.map(({ name }) => html('option', { value: name }, name)));
}
