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

/**
 * Makes `parent` hold the children. Nodes that have not changed stay, and so do selection and focus.
 * @param {Node} parent
 * @param {Node[]} children
 */
export function update(parent, children) {
  children.forEach((child, i) => {
    const old = parent.childNodes[i];
    if (!old) parent.appendChild(child);
    else if (old.cloneNode().isEqualNode(child.cloneNode())) update(old, [...child.childNodes]);
    else old.replaceWith(child);
  });
  while (parent.childNodes.length > children.length) parent.childNodes[children.length].remove();
}

/** @type {(number: number) => string} */
const threeDigits = (number) => number.toLocaleString('en', { maximumSignificantDigits: 3 });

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

/** @type {(bytes: number) => string} */
export const sizeText = (bytes) => {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), units.length - 1);
  return `${power === 0 ? bytes : threeDigits(bytes / 1024 ** power)} ${units[power]}`;
};

/** @type {(count: number, noun: string) => string} */
export const plural = (count, noun) => `${countText(count)} ${noun}${count === 1 ? '' : 's'}`;

/**
 * A state has a symbol and a word, so that its colour is not needed.
 * @param {import('./types.js').Status['health']} health
 * @param {string} text
 */
export function stateLabel(health, text) {
  const symbols = { healthy: '✓', degraded: '▲', failing: '✕' };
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
