// Shows keys and values, which may hold any bytes, so that different ones look different.
import { html, plural } from './elements.js';

const SHOWN_BYTES_MAX = 4096;
/** The characters that a font draws as a blank or not at all, apart from the plain space. */
const INVISIBLE = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/gu;
/** The spaces that are not alone between two other characters. */
const UNCLEAR_SPACES = /^ +| +$| {2,}/g;
/** The control characters, apart from tabs and line ends. */
const CONTROL = /(?![\t\n]|\r\n|\r$)\p{Cc}/u;

/** @type {(text: string) => Uint8Array} */
export const utf8 = (text) => new TextEncoder().encode(text);

/** @type {(bytes: Uint8Array, prefix: string) => string} */
export const hexText = (bytes, prefix) => [...bytes].map((byte) => prefix + byte.toString(16).padStart(2, '0')).join('');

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
  /** @type {(characters: string) => string} */
  const escaped = (characters) => hexText(utf8(characters), '\\x');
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
  return [html('pre', { class: 'value' }, isReadable ? text : hexText(start, ' ').trim()), html('p', { class: 'hint' }, note)];
}
