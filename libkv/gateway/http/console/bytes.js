// Shows keys and values, which may hold any bytes, so that different ones look different.
import { html, plural } from './elements.js';

const SHOWN_BYTES_MAX = 4096;
/** The characters that a font draws as a blank or not at all, apart from the plain space. */
const INVISIBLE = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/gu;
/** The spaces that are not alone between two other characters. */
const UNCLEAR_SPACES = /^ +| +$| {2,}/g;
/** The control characters, apart from tabs and line ends. */
const CONTROL = /(?![\t\n]|\r\n|\r$)\p{Cc}/u;
/** Splits text into the spaces at the end of a line, single invisible characters, and characters with their accents. */
const PIECES = new RegExp(`( +(?=[\\r\\n]|$))|(${INVISIBLE.source})|[^](?:(?!${INVISIBLE.source})[\\p{M}\\u1161-\\u11ff])*`, 'gu');

/** @type {(text: string) => Uint8Array} */
export const utf8 = (text) => new TextEncoder().encode(text);

/** @type {(bytes: Uint8Array, prefix: string) => string} */
export const hexText = (bytes, prefix) => [...bytes].map((byte) => prefix + byte.toString(16).padStart(2, '0')).join('');

/** @type {(characters: string) => string} */
const escaped = (characters) => hexText(utf8(characters), '\\x');

/**
 * Escapes the invisible characters in a message of the gateway, which may quote a key.
 * @type {(message: string) => string}
 */
export const messageText = (message) => message.replace(INVISIBLE, (each) => (each === '\n' ? each : escaped(each)));

/**
 * Returns null if the bytes are not UTF-8. Bytes that were cut off may end within a character.
 * @type {(bytes: Uint8Array, isCutOff: boolean) => ?string}
 */
function decoded(bytes, isCutOff) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isCutOff });
  } catch (notText) {
    return null;
  }
}

/**
 * Writes a backslash as `\\`, and each byte that could not be read from the screen as `\xNN`. parseKey() is the inverse.
 * @type {(key: Uint8Array) => string}
 */
export function keyText(key) {
  const text = decoded(key, false);
  // Text that is not normalized looks like its normal form, which is another key.
  const characters = text !== null && text === text.normalize() ? [...text] : [...key];
  return characters.map((each) => {
    if (typeof each === 'number' && each >= 0x80) return hexText(Uint8Array.of(each), '\\x');
    const character = typeof each === 'number' ? String.fromCharCode(each) : each;
    return character === '\\' ? '\\\\' : character.replace(INVISIBLE, escaped);
  }).join('').replace(UNCLEAR_SPACES, escaped);
}

/**
 * Reads the notation of keyText(), which kv-top also uses. A backslash that begins no escape stands for itself.
 * @type {(text: string) => Uint8Array}
 */
export const parseKey = (text) => Uint8Array.from(text.split(/(\\\\|\\x[0-9a-fA-F]{2})/).flatMap((part, i) => {
  if (i % 2 === 0) return [...utf8(part)];
  return part === '\\\\' ? [...utf8('\\')] : [parseInt(part.slice(2), 16)];
}));

/** @type {(key: Uint8Array) => Node} */
export const keyView = (key) => html('code', { dir: 'ltr' }, keyText(key));

/** @type {(text: string) => string} */
const codePointsText = (text) =>
  [...text].map((each) => `U+${Number(each.codePointAt(0)).toString(16).toUpperCase().padStart(4, '0')}`).join(' ');

/**
 * The style sheet draws the label in place of the hidden characters, so that copied text has the characters and no label.
 * @type {(label: string, hidden?: string) => Node}
 */
const mark = (label, hidden = '') => html('span', { class: 'mark', 'data-label': label }, hidden);

/**
 * Adds marks for what could not be read from the screen. Every newline has one, because a long line also wraps.
 * @type {(text: string) => (Node | string)[]}
 */
const markedText = (text) => [...text.matchAll(PIECES)].flatMap(([piece, spaces, invisible]) => {
  if (spaces) return [...spaces].map((space) => mark('·', space));
  if (piece === '\n') return [mark('↵'), piece];
  if (piece === '\t') return [mark('→'), piece];
  if (invisible) return [mark(piece === '\r' ? 'CR' : codePointsText(piece), piece)];
  // A character that is not normalized looks like its normal form.
  return piece === piece.normalize() ? [piece] : [piece, mark(codePointsText(piece))];
});

/**
 * Shows the start of a value, as text if it can be read as such, and else in hexadecimal.
 * @type {(bytes: Uint8Array) => Node[]}
 */
export function valueView(bytes) {
  if (bytes.length === 0) return [html('p', {}, 'The value is empty.')];
  const start = bytes.subarray(0, SHOWN_BYTES_MAX);
  const isCutOff = start.length < bytes.length;
  const text = decoded(start, isCutOff) || '';
  const isReadable = !CONTROL.test(text) && text.replace(INVISIBLE, '').trim() !== '';
  const note = plural(bytes.length, 'byte') + (isReadable ? '' : ', in hexadecimal') +
    (isCutOff ? `; the first ${plural(start.length, 'byte')} are shown` : '');
  const view = html('pre', { class: 'value' }, ...(isReadable ? markedText(text) : [hexText(start, ' ').trim()]));
  view.normalize();
  return [view, html('p', { class: 'hint' }, note)];
}
