import type { MarkedComment } from './forge.ts';

/** GitHub has the lowest limit, 65,536 characters. */
const COMMENT_LENGTH_MAX = 65_000;

export const truncate = (text: string, length: number): string =>
  text.length <= length ? text : `${text.slice(0, length - 1).toWellFormed()}…`;

/** A truncated URL would be a broken link, so a long one is left out. */
export const urlWithin = (url: string | undefined, length: number): string | undefined =>
  url !== undefined && url.length <= length ? url : undefined;

export const hiddenMarkerOf = (marker: string): string =>
  /^<!--.*-->$/.test(marker) ? marker : `<!-- ${marker.replaceAll('>', '&gt;')} -->`;

/** The marker comes first, so that truncation keeps it and a reply that quotes the comment does not match. */
export const commentTextOf = ({ marker, body }: MarkedComment): string =>
  truncate(`${hiddenMarkerOf(marker)}\n\n${body}`, COMMENT_LENGTH_MAX);
