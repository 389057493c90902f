import { SwarmError, unwrap } from '@skep/kernel';

import { mistakeAt, splitInstructions, type Instruction } from './dockerfile-text.ts';
import { isLiteral, isPassedOption, optionName } from './mount-options.ts';
import { DOCUMENTS_CONTEXT, SECRETS_CONTEXT, type BuilderAbilities } from './rewrite-scope.ts';

/*
 * Checks for builders that trust their mounts (see `confinesMounts`). Such a builder follows the source of a mount on the
 * host before it calls the runtime, so no RUN flag may reach it unchecked: not through a construct that it parses differently from us,
 * and not through an ONBUILD trigger, which we do not rewrite.
 */

/** The builder reads no line that is longer than 64 KiB, and a character takes up to three bytes. */
const LINE_LENGTH_MAX = 20_000;
const SPACE = /[ \t\v\f\r]+/;
const REMEDY = 'install buildah 1.38.1 or later';

/**
 * Returns a rewritten Dockerfile with one checked instruction per line, and without comments.
 * @throws SwarmError `invalid_argument` for an instruction that the builder must not receive.
 */
export function flattenDockerfile(text: string, escape: string, abilities: BuilderAbilities): string {
  const lines = unwrap(splitInstructions(text, escape)).map((instruction) => {
    const problem =
      instruction.documents.length > 0
        ? `a here-document in ONBUILD is not supported by the builder of this host: ${REMEDY}`
        : problemOf(instruction.text, abilities);
    if (problem !== undefined) {
      throw new SwarmError('invalid_argument', `${instruction.text.slice(0, 100)}: ${problem}`);
    }
    return wrapLine(instruction.text, escape);
  });
  return [...(escape === '\\' ? [] : [`# escape=${escape}`]), ...lines].join('\n');
}

/** Continues a long line. The builder would drop a continuation line that is blank or looks like a comment. */
function wrapLine(line: string, escape: string): string {
  const offset = line.slice(LINE_LENGTH_MAX).search(/[\w-]/);
  const cut = LINE_LENGTH_MAX + offset;
  return offset === -1 ? line : `${line.slice(0, cut)}${escape}\n${wrapLine(line.slice(cut), escape)}`;
}

/** @throws SwarmError `invalid_argument`, at the FROM line, for a trigger of its base that the builder must not run. */
export function checkTriggers(
  from: Instruction,
  triggers: readonly string[],
  abilities: BuilderAbilities,
): void {
  for (const trigger of triggers) {
    const problem = /\n|[\\`]\s*$|^\s*(onbuild|from)\b/i.test(trigger)
      ? 'it is not a single instruction'
      : problemOf(trigger.trim(), abilities);
    if (problem !== undefined) {
      throw mistakeAt(
        from,
        `the ONBUILD trigger ${JSON.stringify(trigger.slice(0, 200))} is not supported by the builder of this host: ` +
          `${problem}. Change the trigger, or ${REMEDY}`,
      );
    }
  }
}

function problemOf(line: string, abilities: BuilderAbilities): string | undefined {
  const [keyword = '', ...words] = line.split(SPACE);
  if (!/^[A-Za-z]+$/.test(keyword)) {
    return 'it does not start with an instruction';
  }
  const end = words.findIndex((word) => !word.startsWith('--'));
  const flags = keyword.toUpperCase() === 'RUN' ? words.slice(0, end === -1 ? undefined : end) : [];
  return flags
    .map((flag, index) => problemOfFlag(flag, index === 0, abilities))
    .find((problem) => problem !== undefined);
}

function problemOfFlag(flag: string, isFirst: boolean, abilities: BuilderAbilities): string | undefined {
  if (/^--network=(none|host|default)$/.test(flag)) {
    return undefined;
  }
  const fields = /^--mount=(.*)$/s.exec(flag)?.[1]?.split(',');
  if (fields?.every(isLiteral) !== true) {
    return 'a flag must be written in one piece, without variables, quotes or backslashes';
  }
  const options = new Map(
    fields.map((field): [string, string] => {
      const [name = '', ...value] = field.split('=');
      return [optionName(name), value.join('=')];
    }),
  );
  // The builder gives a mount without a type the type of the previous one.
  const type = options.get('type') ?? (isFirst ? 'bind' : undefined);
  if (type === undefined) {
    return 'each mount needs a type';
  }
  const unknown = [...options.keys()].find(
    (name) => !isPassedOption(type, name) && name !== 'consistency' && name !== 'tmpfs-size',
  );
  if (unknown !== undefined) {
    return `unknown option ${JSON.stringify(unknown)} in --mount`;
  }
  // Only the engine writes to these two contexts, and it creates no links there.
  const isOwn = [DOCUMENTS_CONTEXT, SECRETS_CONTEXT].includes(options.get('from') ?? '');
  if (type !== 'secret' && !isOwn && !/^[./]*$/.test(options.get('source') ?? '')) {
    return 'a mount cannot have a source';
  }
  return type === 'cache' ? problemOfCache(options, abilities) : undefined;
}

/** The builder uses the id of a cache, or else its target, as a path on the host. */
function problemOfCache(
  options: ReadonlyMap<string, string>,
  abilities: BuilderAbilities,
): string | undefined {
  if (!options.has('from') && !/^\w[\w.-]*$/.test(options.get('id') ?? '')) {
    return 'a cache mount needs an id of letters, digits, dots and dashes';
  }
  return options.get('sharing') === 'locked' && !abilities.locksCaches
    ? 'a cache mount cannot have sharing=locked'
    : undefined;
}
