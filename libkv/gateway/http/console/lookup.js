// The box that shows a key's value and its replicas.
import { byId, html, plural, update, valueOf } from './elements.js';

/** @typedef {(path: string) => Promise<Response>} Ask */

const SHOWN_BYTES_MAX = 4096;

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

/** @type {(line: string) => Uint8Array} */
function siblingBytes(line) {
  const sibling = JSON.parse(line);
  if (typeof sibling.value === 'string') return new TextEncoder().encode(sibling.value);
  return Uint8Array.from(atob(sibling.value_b64), (character) => character.charCodeAt(0));
}

/** @type {(response: Response) => Promise<Node[]>} */
async function valuesView(response) {
  if (response.status === 200) return valueView(new Uint8Array(await response.arrayBuffer()));
  const text = (await response.text()).trim();
  if (response.status !== 300) return [html('p', {}, text)];
  const lines = text.split('\n');
  return [html('p', {}, `The key has ${lines.length} siblings.`), ...lines.map(siblingBytes).flatMap(valueView)];
}

/** @type {(response: Response) => Promise<Node>} */
async function replicasView(response) {
  const text = (await response.text()).trim();
  if (response.status === 403) return html('p', {}, 'Replicas are shown only if the gateway has the role admin.');
  return html(response.ok ? 'pre' : 'p', {}, text);
}

/** @type {(ask: Ask, keyspace: string, key: string) => Promise<Node[]>} */
async function lookUp(ask, keyspace, key) {
  const query = `key=${encodeURIComponent(key)}`;
  // The replicas come first, because a get repairs those that differ.
  const replicas = await replicasView(await ask(`console/explain?keyspace=${keyspace}&${query}`));
  const values = await valuesView(await ask(`v1/${keyspace}/?${query}`));
  return [html('h3', {}, 'Value of ', html('code', {}, key)), ...values, html('h3', {}, 'Replicas'), replicas];
}

/** @param {Ask} ask */
export function startLookup(ask) {
  let latest = 0;
  byId('lookup').addEventListener('submit', async (event) => {
    event.preventDefault();
    const number = ++latest;
    update(byId('found'), [html('p', { class: 'hint' }, 'Looking…')]);
    const view = await lookUp(ask, valueOf('lookup-keyspace'), valueOf('lookup-key'))
      .catch((error) => [html('p', {}, `The lookup failed: ${error.message}`)]);
    if (number === latest) update(byId('found'), view);
  });
}

/** @param {import('./types.js').Status} status */
export function offerKeyspaces(status) {
  update(byId('lookup-keyspace'), status.keyspaces.map(({ name }) => html('option', { value: name }, name)));
}
