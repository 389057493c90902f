import { posix } from 'node:path';

import { expandWord } from '../image/expand-word.ts';
import { secretIdOf } from './build-needs.ts';
import { flagsOf, mountOptions } from './dockerfile.ts';
import { documentEnd, mistakeAt, type Instruction, type Word } from './dockerfile-text.ts';
import { listOf, variablesOf } from './dockerfile-variables.ts';
import { optionName, requireLiterals, selectMountOptions, type MountOptions } from './mount-options.ts';
import { KEPT_PREFIX, keyedTarget } from './mount-sources.ts';
import {
  DOCUMENTS_CONTEXT,
  SECRETS_CONTEXT,
  hashOf,
  renamedWord,
  textBehindFlags,
  type CacheMount,
  type MountSource,
  type ProvidedFile,
  type RewriteScope,
  type Rewritten,
  type SecretFile,
} from './rewrite-scope.ts';

/** The builder reads no line that is longer than 64 KiB. */
const SCRIPT_LENGTH_MAX = 20_000;
const PIPES = '/dev/pipes';

/** A flag of RUN as the builder understands it. */
interface RunFlag {
  /** Undefined: it has no meaning any more. */
  readonly text: string | undefined;
  readonly secrets?: readonly SecretFile[];
  /** A secret that the command finds in a variable, and where its file is mounted. */
  readonly variable?: { readonly name: string; readonly path: string };
  readonly cacheMount?: CacheMount;
  readonly mountSource?: MountSource;
}

/** The words that RUN starts: the shell with its command, or the list as it is written. */
export function commandOf(instruction: Instruction, shell: readonly string[]): readonly string[] {
  const text = textBehindFlags(instruction);
  return listOf(text) ?? [...shell, text];
}

/**
 * Says a RUN instruction so that every builder understands it: secrets come from files that are never on a disk, cache
 * mounts have names that lead nowhere, documents become arguments of the shell.
 * @throws SwarmError `invalid_argument`, with the line, for what cannot be done.
 */
export function rewriteRun(instruction: Instruction, scope: RewriteScope): Rewritten {
  const words = flagsOf(instruction);
  const flags = words.map((word, index) => rewriteFlag(instruction, { word, index }, scope));
  const variables = flags.flatMap((flag) => flag.variable ?? []);
  const { argv, files, mount } = scriptOf(instruction, scope);
  const isSame =
    argv === undefined &&
    variables.length === 0 &&
    flags.every((flag, index) => flag.text === words[index]?.text);
  if (isSame) {
    return { cacheMounts: flags.flatMap((flag) => flag.cacheMount ?? []) };
  }
  const texts = [...flags.flatMap((flag) => flag.text ?? []), ...(mount === undefined ? [] : [mount])];
  const plain = argv ?? commandOf(instruction, scope.setting.shell);
  const command =
    argv === undefined && variables.length === 0
      ? textBehindFlags(instruction)
      : JSON.stringify(variables.length === 0 ? plain : withVariables(plain, variables));
  return {
    lines: [['RUN', ...texts, command].join(' ')],
    command: plain.join(' '),
    files,
    secrets: flags.flatMap((flag) => flag.secrets ?? []),
    cacheMounts: flags.flatMap((flag) => flag.cacheMount ?? []),
    mountSources: flags.flatMap(({ mountSource }) => (mountSource === undefined ? [] : [mountSource])),
  };
}

/** Gives a command what is in files as variables; line ends at the end of a file stay. */
function withVariables(
  argv: readonly string[],
  variables: readonly { readonly name: string; readonly path: string }[],
): readonly string[] {
  const lines = variables.map(
    ({ name, path }) => `${name}="$(cat ${path} && echo x)" || exit 1; export ${name}="\${${name}%x}"`,
  );
  return ['/bin/sh', '-c', [...lines, 'exec "$@"'].join('; '), 'sh', ...argv];
}

function rewriteFlag(
  instruction: Instruction,
  at: { readonly word: Word; readonly index: number },
  scope: RewriteScope,
): RunFlag {
  const text = renamedWord(at.word, scope);
  const options = mountOptions(text);
  if (options !== undefined) {
    const selected = selectMountOptions(instruction, plainOptions(options, scope));
    return rewriteMount(instruction, { index: at.index, options: selected }, scope);
  }
  const [, name, value = ''] = /^--(\w+)=(.*)$/.exec(text) ?? [];
  if ((name === 'network' && value === 'default') || (name === 'security' && value === 'sandbox')) {
    return { text: undefined };
  }
  if (name === 'network' && ['none', 'host'].includes(value)) {
    if (!scope.abilities.hasRunNetwork) {
      const remedy = `give the whole build the network with docker build --network=${value}, or install buildah 1.30 or later`;
      throw mistakeAt(
        instruction,
        `RUN --network=${value} is not supported by the builder of this host: ${remedy}`,
      );
    }
    return { text };
  }
  throw mistakeAt(
    instruction,
    name === 'security'
      ? `RUN --security=${value} is not supported: do what needs such rights in a container (docker run --privileged, docker commit)`
      : `unknown flag: ${text.split('=')[0]?.slice(0, 100) ?? ''}`,
  );
}

/** Options under one name each, without variables, and with absolute targets: old builders know no others. */
function plainOptions(
  options: readonly (readonly [name: string, value: string])[],
  { setting, escape }: RewriteScope,
): MountOptions {
  const plain = new Map([['type', 'bind']]);
  for (const [written, value] of options) {
    const name = optionName(written);
    const expanded = expandWord(value, variablesOf(setting), escape);
    const isPath = name === 'target' && expanded !== '';
    // Of `ro` and `rw` the last one counts.
    if (name === 'ro' || name === 'rw') {
      plain.delete(name);
    }
    plain.set(name, isPath ? posix.resolve(setting.workingDir, expanded) : expanded);
  }
  return plain;
}

/** The type is always said: old builders take it from the mount before. */
function mountText(options: MountOptions, { abilities }: Pick<RewriteScope, 'abilities'>): string {
  const target = targetOf(options);
  const isSafe = abilities.keepsMountTargets || /^(\/?$|\/(dev|proc|sys)(\/|$))/.test(target);
  return formatMount(isSafe ? options : new Map([...options, ['target', `${KEPT_PREFIX}${target}`]]));
}

function formatMount(options: MountOptions): string {
  return `--mount=${[...options].map(([name, value]) => (value === '' ? name : `${name}=${value}`)).join(',')}`;
}

/** A mount of the user's files. An old builder receives no source: see mount-sources.ts. */
function confinedMount(options: MountOptions, scope: RewriteScope): RunFlag {
  if (scope.abilities.confinesMounts) {
    return { text: mountText(options, scope) };
  }
  const path = posix.resolve('/', options.get('source') ?? '/');
  const ofRoot = new Map([...options].filter(([name]) => name !== 'source'));
  // Old builders ignore the source in a cache that starts empty.
  if (path === '/' || targetOf(options) === '' || (options.get('type') === 'cache' && !options.has('from'))) {
    return { text: mountText(ofRoot, scope) };
  }
  const key = hashOf(path).slice(0, 16);
  return {
    text: formatMount(ofRoot.set('target', keyedTarget(key, targetOf(options)))),
    mountSource: [key, path],
  };
}

function rewriteMount(
  instruction: Instruction,
  mount: { readonly index: number; readonly options: MountOptions },
  scope: RewriteScope,
): RunFlag {
  const { options } = mount;
  const type = options.get('type') ?? '';
  // The builder receives only a digest of these.
  const hashed = { secret: ['id', 'source'], cache: ['id'] }[type] ?? [];
  requireLiterals(instruction, new Map([...options].filter(([name]) => !hashed.includes(name))));
  switch (type) {
    case 'secret':
      return secretMount(instruction, mount, scope);
    case 'cache':
      return cacheMount(options, scope);
    case 'ssh':
      return { text: mountText(options, scope).replace(/,required(?=,|$)/, ',required=true') };
    case 'tmpfs':
      return { text: mountText(options, scope).replace(/,size=/, ',tmpfs-size=') };
    default: {
      // Their files are no part of the step's text, by which the builder finds its result.
      const digest = scope.abilities.comparesMounts ? '' : scope.digestOf(options.get('from')).slice(0, 16);
      return confinedMount(digest === '' ? options : new Map([...options, ['consistency', digest]]), scope);
    }
  }
}

function targetOf(options: MountOptions): string {
  return options.get('target') ?? '';
}

/**
 * The builder would copy a secret to its disk, and has no variables for them. A cache mount out of a context shows the
 * file itself, and its content has no part in the name of the step.
 */
function secretMount(
  instruction: Instruction,
  mount: { readonly index: number; readonly options: MountOptions },
  scope: RewriteScope,
): RunFlag {
  const { options } = mount;
  const id = secretIdOf(options);
  if (id === '') {
    throw mistakeAt(instruction, 'a secret mount needs an id or a target: --mount=type=secret,id=NAME');
  }
  if (!scope.secretIds.has(id)) {
    refuseRequired(instruction, id, options);
    return { text: undefined };
  }
  const name = options.get('env');
  if (name !== undefined && !/^[A-Za-z_]\w*$/.test(name)) {
    throw mistakeAt(instruction, `${JSON.stringify(name.slice(0, 100))} is no name of a variable`);
  }
  const owner = secretOwner(instruction, options);
  const target = targetOf(options);
  // The user of the step reads a variable, whoever that is.
  const hidden = name === undefined ? undefined : `/run/secrets/.variable-${String(mount.index)}`;
  const files = [
    ...(hidden === undefined
      ? []
      : [{ place: hidden, secret: secretFile({ id, mode: 0o444, uid: 0, gid: 0 }) }]),
    ...(hidden !== undefined && target === ''
      ? []
      : [
          {
            place: target === '' ? `/run/secrets/${id.split('/').at(-1) ?? ''}` : target,
            secret: secretFile({ id, ...owner }),
          },
        ]),
  ];
  return {
    text: files.map(({ place, secret }) => secretText(secret, place, scope)).join(' '),
    secrets: files.map(({ secret }) => secret),
    ...(name === undefined || hidden === undefined ? {} : { variable: { name, path: hidden } }),
  };
}

function refuseRequired(instruction: Instruction, id: string, options: MountOptions): void {
  const shown = id.slice(0, 100);
  if (['', 'true', '1'].includes(options.get('required') ?? 'false')) {
    throw mistakeAt(
      instruction,
      `the secret ${JSON.stringify(shown)} is required: give it with --secret id=${shown},src=FILE`,
    );
  }
}

function secretOwner(
  instruction: Instruction,
  options: MountOptions,
): Pick<SecretFile, 'mode' | 'uid' | 'gid'> {
  const [mode, uid, gid] = [
    Number.parseInt(options.get('mode') ?? '0400', 8),
    Number(options.get('uid') ?? 0),
    Number(options.get('gid') ?? 0),
  ];
  if (![mode, uid, gid].every((number) => Number.isInteger(number) && number >= 0 && number < 2 ** 32 - 1)) {
    throw mistakeAt(instruction, 'mode, uid and gid of a secret mount are numbers: mode=0400,uid=1000');
  }
  return { mode, uid, gid };
}

function secretText({ path }: SecretFile, target: string, scope: RewriteScope): string {
  const options = { type: 'cache', from: SECRETS_CONTEXT, source: `/${path}`, target, ro: '' };
  return mountText(new Map(Object.entries(options)), scope);
}

function secretFile(file: Omit<SecretFile, 'path'>): SecretFile {
  return { ...file, path: hashOf([file.id, file.mode, file.uid, file.gid].join(' ')).slice(0, 16) };
}

/** Old builders use the id as a path, so they receive a digest. No builder has `sharing=private`. */
function cacheMount(options: MountOptions, scope: RewriteScope): RunFlag {
  const target = targetOf(options);
  const id = options.get('id') ?? target;
  const key = hashOf(id).slice(0, 16);
  const isExclusive = ['locked', 'private'].includes(options.get('sharing') ?? '');
  const { locksCaches } = scope.abilities;
  const sharing = isExclusive ? [['sharing', locksCaches ? 'locked' : 'shared'] as const] : [];
  const flag = confinedMount(new Map([...options, ['id', key], ...sharing]), scope);
  if (options.has('from')) {
    return flag;
  }
  const owner = ['uid', 'gid'].map((name) => String(Number(options.get(name) ?? 0))).join(':');
  const description = `cached mount ${target} with id ${JSON.stringify(id)}`;
  return { ...flag, cacheMount: { key, owner, description, needsLock: isExclusive && !locksCaches } };
}

/** What RUN starts when documents follow it. */
function scriptOf(
  instruction: Instruction,
  scope: RewriteScope,
): { readonly argv?: readonly string[]; readonly files: readonly ProvidedFile[]; readonly mount?: string } {
  const { documents } = instruction;
  const [first] = documents;
  if (first === undefined) {
    return { files: [] };
  }
  const command = textBehindFlags(instruction);
  const isAlone = documentEnd(command) !== undefined;
  const script = isAlone
    ? first.content
    : [command, ...documents.map(({ name, content }) => `${content}${name}`)].join('\n');
  const isProgram = isAlone && script.startsWith('#!');
  if (!isProgram && script.length <= SCRIPT_LENGTH_MAX) {
    return { argv: [...scope.setting.shell, script], files: [] };
  }
  const folder = hashOf(script).slice(0, 16);
  const place = `${PIPES}/${isProgram ? safeName(first.name) : 'script'}`;
  const file = { path: `${folder}/${safeName(first.name)}`, mode: 0o755, content: script };
  return {
    argv: isProgram ? [place] : [...scope.setting.shell, `. ${place}`],
    files: [file],
    mount: `--mount=type=bind,from=${DOCUMENTS_CONTEXT},source=/${file.path},target=${place}`,
  };
}

/** The name of a document as that of a file. */
export function safeName(name: string): string {
  const safe = name.replaceAll(/[^\w.-]/g, '_');
  return /^\.*$/.test(safe) ? 'document' : safe;
}
