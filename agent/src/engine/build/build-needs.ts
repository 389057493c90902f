import { parseReference, familiarReference } from '@skep/oci';

import type { BuildNeeds } from '../api/build-api.ts';
import { flagsOf, mountOptions, neededStages, type Dockerfile, type DockerfileStage } from './dockerfile.ts';
import { documentEnd, type Instruction } from './dockerfile-text.ts';
import {
  EMPTY_SETTING,
  afterInstruction,
  listOf,
  valueIn,
  wordsOf,
  type StageSetting,
} from './dockerfile-variables.ts';

/** Triggers that may want files of the context of whoever builds on their image. */
const READS_CONTEXT = /^(copy|add|run\s+--mount)\b/i;

/** A name as contexts are called by: `busybox` for `docker.io/library/busybox:latest`. */
export function contextName(name: string): string {
  const reference = parseReference(name);
  return reference.ok ? familiarReference(reference.value).replace(/:latest$/, '') : name.toLowerCase();
}

/** The secret that a mount asks for: by `id` or `source`, or by the last part of its target. */
export function secretIdOf(options: ReadonlyMap<string, string>): string {
  const target = options.get('target') ?? options.get('dst') ?? options.get('destination') ?? '';
  const named = options.get('source') ?? options.get('src') ?? options.get('id') ?? '';
  return named === '' ? (target.split('/').at(-1) ?? '') : named;
}

/**
 * What a build will ask for. `triggersOf` answers the ONBUILD instructions of a base image; undefined when the image is
 * not known, and then nobody can say which files they copy.
 */
export function needsOf(
  dockerfile: Dockerfile,
  triggersOf: (base: string) => readonly string[] | undefined,
): BuildNeeds {
  const needed = neededStages(dockerfile);
  const stages = dockerfile.stages.filter((_, index) => needed.has(index));
  const mounts = stages
    .flatMap(({ instructions }) => instructions)
    .flatMap((instruction) => mountsOf(instruction));
  const idsOf = (type: string, idOf: (options: ReadonlyMap<string, string>) => string): string[] => [
    ...new Set(mounts.filter((options) => options.get('type') === type).map(idOf)),
  ];
  const triggers = [
    ...dockerfile.uses
      .filter((use) => use.isBase && needed.has(use.stage))
      .map((use) => triggersOf(use.name)),
    ...stages.map(({ parent }) => triggersIn(dockerfile.stages[parent ?? -1])),
  ];
  const isKnown = triggers.every((all) => all?.some((trigger) => READS_CONTEXT.test(trigger)) === false);
  return {
    secretIds: idsOf('secret', secretIdOf),
    sshIds: idsOf('ssh', (options) => options.get('id') ?? 'default'),
    contextPaths: isKnown ? pathsOf(dockerfile, needed) : undefined,
    contextNames: [
      ...new Set([
        ...dockerfile.stages.flatMap(({ name }) => (name === '' ? [] : [name])),
        ...dockerfile.uses.flatMap(({ name }) => (name === '' ? [] : [contextName(name)])),
      ]),
    ],
  };
}

/** The ONBUILD instructions of a stage, without that keyword. */
export function triggersIn(stage: DockerfileStage | undefined): readonly string[] {
  const triggers = stage?.instructions.filter(({ keyword }) => keyword === 'ONBUILD') ?? [];
  return triggers.map(({ text }) => text.replace(/^\S+\s+/, ''));
}

/** The mounts of a RUN instruction, each as its options by name. */
export function mountsOf(instruction: Instruction): ReadonlyMap<string, string>[] {
  return instruction.keyword === 'RUN'
    ? flagsOf(instruction).flatMap((word) => {
        const options = mountOptions(word.text);
        return options === undefined ? [] : [new Map([['type', 'bind'], ...options])];
      })
    : [];
}

function pathsOf(dockerfile: Dockerfile, needed: ReadonlySet<number>): readonly string[] | undefined {
  const ends = new Map<number, StageSetting>();
  const paths = new Set<string>();
  for (const [index, stage] of dockerfile.stages.entries()) {
    const parent = stage.parent === undefined ? undefined : ends.get(stage.parent);
    let setting: StageSetting = { ...EMPTY_SETTING, env: parent?.env ?? {}, isWhole: false };
    for (const instruction of needed.has(index) ? stage.instructions : []) {
      const found = sourcesOf(instruction, setting, dockerfile.given.escape);
      if (found === undefined) {
        return undefined;
      }
      found.forEach((path) => paths.add(path));
      setting = afterInstruction(setting, instruction, dockerfile.given);
    }
    ends.set(index, setting);
  }
  return [...paths];
}

/** What an instruction reads out of the context; undefined when that cannot be told. */
function sourcesOf(
  instruction: Instruction,
  setting: StageSetting,
  escape: string,
): readonly string[] | undefined {
  const { keyword } = instruction;
  if (keyword === 'RUN') {
    const readsContext = mountsOf(instruction).some(
      (options) => options.get('type') === 'bind' && !options.has('from'),
    );
    return readsContext ? undefined : [];
  }
  const isCopy = keyword === 'COPY' || keyword === 'ADD';
  if (!isCopy || flagsOf(instruction).some(({ text }) => text.startsWith('--from='))) {
    return [];
  }
  const paths: string[] = [];
  for (const word of argumentsOf(instruction, escape).slice(0, -1)) {
    const path = valueIn(setting, word, escape);
    // Clients that look for what is asked for do not know what `**` means.
    if (path === undefined || path.includes('**')) {
      return undefined;
    }
    const isElsewhere = documentEnd(word) !== undefined || (keyword === 'ADD' && isRemote(path));
    paths.push(...(isElsewhere ? [] : [path.replaceAll('/./', '/')]));
  }
  return paths;
}

/** The sources and the target of COPY and ADD, with their quotes and variables. */
export function argumentsOf(instruction: Instruction, escape: string): readonly string[] {
  const words = wordsOf(instruction.text, escape).slice(1);
  const first = words.findIndex((word) => !word.startsWith('--'));
  const rest = first === -1 ? [] : words.slice(first);
  return rest[0]?.startsWith('[') === true ? (listOf(rest.join(' ')) ?? rest) : rest;
}

/** What ADD fetches by itself. */
export function isRemote(source: string): boolean {
  return /^(https?|git|ssh):\/\//.test(source) || /^git@[\w.-]+:/.test(source);
}
