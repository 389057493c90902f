import { mistakeAt, type Instruction } from './dockerfile-text.ts';

export type MountOptions = ReadonlyMap<string, string>;

/**
 * The options that reach the builder, by mount type. buildah has more, and some of those act on the host: `U` changes
 * the owner of the source, and `bind-propagation` passes any option to the runtime.
 */
const OPTIONS_BY_TYPE: Readonly<Record<string, readonly string[]>> = {
  bind: ['target', 'source', 'from', 'ro', 'rw'],
  cache: ['target', 'source', 'from', 'ro', 'rw', 'id', 'sharing', 'mode', 'uid', 'gid'],
  tmpfs: ['target', 'size', 'ro'],
  secret: ['target', 'source', 'id', 'required', 'mode', 'uid', 'gid', 'env'],
  ssh: ['target', 'id', 'required', 'mode', 'uid', 'gid'],
};
const KNOWN_OPTIONS: ReadonlySet<string> = new Set(['type', ...Object.values(OPTIONS_BY_TYPE).flat()]);

const ALIASES: ReadonlyMap<string, string> = new Map([
  ['dst', 'target'],
  ['destination', 'target'],
  ['src', 'source'],
  ['readonly', 'ro'],
  ['readwrite', 'rw'],
]);

/** Printable ASCII that the builder neither splits, unquotes nor expands. */
const LITERAL = /^(?:(?![,"'$\\`])[!-~])*$/;

/** The usual name of an option that has several. */
export function optionName(written: string): string {
  return ALIASES.get(written) ?? written;
}

/** Whether the builder may receive this option for a mount of this type. */
export function isPassedOption(type: string, name: string): boolean {
  return (
    name === 'type' ||
    (Object.hasOwn(OPTIONS_BY_TYPE, type) && OPTIONS_BY_TYPE[type]?.includes(name)) === true
  );
}

/** Whether the builder reads a value exactly as it is written. */
export function isLiteral(value: string): boolean {
  return LITERAL.test(value);
}

/**
 * Keeps the options that apply to the mount's type, and reduces `ro` and `rw` to one of them without a value.
 * @throws SwarmError `invalid_argument` for a type or an option that Docker does not have.
 */
export function selectMountOptions(instruction: Instruction, given: MountOptions): MountOptions {
  const type = given.get('type') ?? '';
  if (!Object.hasOwn(OPTIONS_BY_TYPE, type)) {
    throw mistakeAt(instruction, `unsupported mount type ${JSON.stringify(type.slice(0, 50))}`);
  }
  const selected = new Map<string, string>();
  for (const [name, value] of given) {
    if (!KNOWN_OPTIONS.has(name)) {
      const known = OPTIONS_BY_TYPE[type]?.join(', ') ?? '';
      throw mistakeAt(
        instruction,
        `unknown option ${JSON.stringify(name.slice(0, 50))} in --mount: a ${type} mount takes ${known}`,
      );
    }
    if (name === 'ro' || name === 'rw') {
      selected.delete('ro');
      selected.delete('rw');
      selected.set(parseBoolean(instruction, name, value) === (name === 'ro') ? 'ro' : 'rw', '');
    } else {
      selected.set(name, value);
    }
  }
  return new Map([...selected].filter(([name]) => isPassedOption(type, name)));
}

function parseBoolean(instruction: Instruction, name: string, value: string): boolean {
  if (!/^(|1|t|true|0|f|false)$/i.test(value)) {
    const shown = JSON.stringify(value.slice(0, 50));
    throw mistakeAt(instruction, `invalid value ${shown} for ${name} in --mount: use true or false`);
  }
  return !/^[0f]/i.test(value);
}

/** @throws SwarmError `invalid_argument` for a value that the builder would read as further options. */
export function requireLiterals(instruction: Instruction, options: MountOptions): void {
  const [name, value] = [...options].find(([, each]) => !isLiteral(each)) ?? [];
  if (name !== undefined && value !== undefined) {
    throw mistakeAt(
      instruction,
      `invalid value ${JSON.stringify(value.slice(0, 100))} for ${name} in --mount: ` +
        'use ASCII without spaces, commas, quotes, backslashes or $',
    );
  }
}
