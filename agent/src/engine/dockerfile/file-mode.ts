import { invalid } from './errors.ts';

export type ModeChange = (mode: number, isDirectory: boolean) => number;

const CLAUSE = /^([ugoa]*)((?:[-+=](?:[ugo]|[rwxXst]*))+)$/;
const CLASS_BITS: Readonly<Record<string, number>> = { u: 0o4700, g: 0o2070, o: 0o1007, a: 0o7777 };

/** Parses `--chmod`: an octal mode, or the symbolic form of chmod(1) without a umask. */
export function parseModeChange(text: string): ModeChange {
  if (/^0*[0-7]{1,4}$/.test(text)) {
    return () => Number.parseInt(text, 8);
  }
  const actions = text.split(',').flatMap((clause) => {
    const [, classes = '', rest] = CLAUSE.exec(clause) ?? [];
    if (rest === undefined) {
      throw invalid(
        `invalid chmod parameter: '${text}'. Use an octal mode between 0 and 07777, or a symbolic one such as u+x`,
      );
    }
    const mask = unionOf(classes || 'a', CLASS_BITS);
    return rest.split(/(?=[-+=])/).map((action) => ({ mask, operator: action[0], letters: action.slice(1) }));
  });
  return (original, isDirectory) =>
    actions.reduce((mode, { mask, operator, letters }) => {
      const copied = (shift: number): number => ((mode >> shift) & 7) * 0o111;
      const bits = unionOf(letters, {
        r: 0o444,
        w: 0o222,
        x: 0o111,
        s: 0o6000,
        t: 0o1000,
        u: copied(6),
        g: copied(3),
        o: copied(0),
        X: isDirectory || (original & 0o111) !== 0 ? 0o111 : 0,
      });
      return operator === '-'
        ? mode & ~(bits & mask)
        : (operator === '=' ? mode & ~mask : mode) | (bits & mask);
    }, original & 0o7777);
}

function unionOf(letters: string, bits: Readonly<Record<string, number>>): number {
  return Array.from(letters).reduce((union, letter) => union | (bits[letter] ?? 0), 0);
}
