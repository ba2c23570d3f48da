// Makes elements and formats numbers. All text enters the page here, and only as text nodes.

/** @typedef {Record<string, string | number>} Attributes */
/** @typedef {(Node | string)[]} Children */

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes} attributes
 * @param {Children} children
 * @returns {E}
 */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.append(...children);
  return element;
}

/** @type {(tag: string, attributes?: Attributes, ...children: Children) => HTMLElement} */
export const html = (tag, attributes = {}, ...children) => fill(document.createElement(tag), attributes, children);

/** @type {(tag: string, attributes?: Attributes, ...children: Children) => SVGElement} */
export const svg = (tag, attributes = {}, ...children) =>
  fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);

/** @type {(id: string) => HTMLElement} */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @type {(id: string) => string} */
export const valueOf = (id) => /** @type {HTMLInputElement} */ (byId(id)).value;

/** @type {(node: Node) => string} */
const identityOf = (node) => `${node.nodeName} ${node instanceof Element ? node.getAttribute('data-id') : ''}`;

/** @type {(node: Node, model: Node) => void} */
function copyInto(node, model) {
  if (node instanceof Element && model instanceof Element) {
    for (const name of node.getAttributeNames()) if (!model.hasAttribute(name)) node.removeAttribute(name);
    for (const { name, value } of [...model.attributes]) if (node.getAttribute(name) !== value) node.setAttribute(name, value);
    update(node, [...model.childNodes]);
  } else if (node.nodeValue !== model.nodeValue) {
    node.nodeValue = model.nodeValue;
  }
}

/**
 * Makes `parent` look as if it held the children. It changes its present nodes where their tag and `data-id` match, so
 * that the focus and selected text stay. The children must therefore have no event listeners.
 * @param {Node} parent
 * @param {Node[]} children
 */
export function update(parent, children) {
  const unused = [...parent.childNodes];
  const nodes = children.map((child) => {
    const index = unused.findIndex((node) => identityOf(node) === identityOf(child));
    if (index < 0) return child;
    const [node] = unused.splice(index, 1);
    copyInto(node, child);
    return node;
  });
  for (const node of unused) node.remove();
  nodes.forEach((node, i) => {
    if (parent.childNodes[i] !== node) parent.insertBefore(node, parent.childNodes[i] || null);
  });
}

/**
 * Rounds to three digits, but keeps all digits before the point.
 * @type {(number: number) => string}
 */
const threeDigits = (number) => (number >= 100 ? countText(number) : number.toLocaleString('en', { maximumSignificantDigits: 3 }));

/** @type {(count: number) => string} */
export const countText = (count) => Math.round(count).toLocaleString('en');

/** @type {(rate: number) => string} */
export const rateText = (rate) => (rate >= 1000 ? `${threeDigits(rate / 1000)}k` : threeDigits(rate));

/** @type {(microseconds: number) => string} */
export const timeText = (microseconds) =>
  (microseconds >= 1e6 ? `${threeDigits(microseconds / 1e6)} s` : `${threeDigits(microseconds / 1e3)} ms`);

/** @type {(seconds: number) => string} */
export const ageText = (seconds) => {
  if (seconds < 120) return `${Math.round(seconds)} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
};

/**
 * Writes a duration exactly, in the largest unit that divides it, as kv-keyspace does.
 * @type {(seconds: number) => string}
 */
export function durationText(seconds) {
  const microseconds = Math.round(seconds * 1e6);
  const units = Object.entries({ d: 86400e6, h: 3600e6, min: 60e6, s: 1e6, ms: 1e3 });
  const [unit, size] = units.find(([, each]) => microseconds % each === 0) ?? ['µs', 1];
  return `${countText(microseconds / size)} ${unit}`;
}

/** @type {(bytes: number) => string} */
export const sizeText = (bytes) => {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), units.length - 1);
  return `${threeDigits(bytes / 1024 ** power)} ${units[power]}`;
};

/** @type {(ratio: number) => string} */
export const percentText = (ratio) => `${countText(100 * ratio)} %`;

/** @type {(present: number | string, final: number | string) => string} */
export const changeText = (present, final) => (present === final ? `${final}` : `${present} → ${final}`);

/** @type {(count: number, noun: string) => string} */
export const plural = (count, noun) => `${countText(count)} ${noun}${count === 1 ? '' : 's'}`;

/**
 * A state has a symbol and a word, so that its colour is not needed.
 * @param {import('./types.js').Status['health'] | 'notice'} health
 * @param {string} text
 */
export function stateLabel(health, text) {
  const symbols = { healthy: '✓', notice: '●', degraded: '▲', failing: '✕' };
  return html('span', { class: `state ${health}` }, `${symbols[health]} ${text}`);
}

/**
 * Describes a response that is an error. Those of kv-http are plain text, and those of proxies are usually not.
 * @type {(response: Response) => Promise<string>}
 */
export async function errorText(response) {
  const isText = (response.headers.get('Content-Type') || '').startsWith('text/plain');
  return (isText && (await response.text()).trim()) || `A proxy in front of the gateway answers with status ${response.status}.`;
}
