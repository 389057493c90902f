import { posix } from 'node:path';

import { unwrap } from '@skep/kernel';
import type { ImageConfig, ImageHealthcheckConfig } from '@skep/oci';

import { parseSignal } from '../state/signals.ts';
import { invalid } from './errors.ts';
import { expandWord, type Variables } from './expand-word.ts';
import { splitAssignment } from './flags.ts';
import { parseHealthcheck } from './healthcheck.ts';
import type { Instruction } from './instruction.ts';
import { totalLength, type PlanBudget } from './plan-budget.ts';
import { withHeredocs } from './syntax.ts';

/** What the instructions of a stage have set so far. */
export interface ConfigState {
  readonly config: ImageConfig;
  /** The values of ENV and ARG. */
  readonly variables: Variables;
  /** ENTRYPOINT resets the CMD of the base image, but not that of its own stage. */
  readonly hasOwnCmd: boolean;
}

interface Change {
  readonly config: Partial<ImageConfig>;
  /** The arguments as `docker history` shows them. */
  readonly history: string | undefined;
  readonly variables?: readonly Pair[];
}

type Pair = readonly [string, string];
type Expand = (word: string) => string;
type Handler = (instruction: Instruction, state: ConfigState, expand: Expand, budget: PlanBudget) => Change;

const HANDLERS: Readonly<Record<string, Handler>> = {
  CMD: (instruction, { config }) => {
    const cmd = commandLine(instruction, config);
    return { config: { cmd, argsEscaped: true }, history: quotedList(cmd) };
  },
  ENTRYPOINT: (instruction, { config, hasOwnCmd }) => {
    const entrypoint = commandLine(instruction, config);
    return { config: { entrypoint, cmd: hasOwnCmd ? config.cmd : [] }, history: quotedList(entrypoint) };
  },
  ENV: ({ args }, { config }, expand, budget) => {
    budget.steps.spend(config.env.length + totalLength(config.env) / 32);
    const variables = expandPairs(args, expand);
    const env = formatPairs(new Map([...variablesOf(config.env), ...variables]));
    return { config: { env }, variables, history: formatPairs(variables).join(' ') };
  },
  EXPOSE: ({ args }, { config }, expand, budget) => {
    budget.steps.spend(config.exposedPorts.length);
    const ports = new Set<string>();
    const fields = (word: string): readonly string[] => {
      const found = expand(word).match(/\S+/g) ?? [];
      budget.steps.spend(found.length);
      return found;
    };
    for (const text of new Set(args.flatMap((word) => fields(word)))) {
      const range = parsePorts(text);
      budget.steps.spend(4 * range.length);
      range.forEach((port) => ports.add(port));
    }
    const listed = [...ports].sort().map((port) => `${port}:{}`);
    return {
      config: { exposedPorts: [...new Set([...config.exposedPorts, ...ports])] },
      history: `map[${listed.join(' ')}]`,
    };
  },
  HEALTHCHECK: ({ rest, flags }) => {
    const healthcheck = parseHealthcheck(rest, flags);
    return { config: { healthcheck }, history: formatHealthcheck(healthcheck) };
  },
  LABEL: ({ args }, { config }, expand, budget) => {
    // An object is slower to copy than a map.
    budget.steps.spend(4 * Object.keys(config.labels).length);
    const pairs = expandPairs(args, expand);
    const labels = { ...config.labels, ...Object.fromEntries(pairs) };
    return { config: { labels }, history: formatPairs(pairs).join(' ') };
  },
  MAINTAINER: ({ rest }) => ({ config: { author: rest }, history: rest }),
  ONBUILD: ({ rest, heredocs }, { config }) => ({
    config: { onBuild: [...config.onBuild, withHeredocs(rest, heredocs)] },
    history: undefined,
  }),
  SHELL: ({ args }) => ({ config: { shell: args }, history: `[${args.join(' ')}]` }),
  STOPSIGNAL: ({ rest }, _state, expand) => {
    const stopSignal = expand(rest);
    unwrap(parseSignal(stopSignal));
    return { config: { stopSignal }, history: stopSignal };
  },
  USER: ({ rest }, _state, expand) => ({ config: { user: expand(rest) }, history: expand(rest) }),
  VOLUME: ({ args }, { config }, expand, budget) => {
    budget.steps.spend(config.volumes.length);
    const paths = args.map(expand);
    if (paths.includes('')) {
      throw invalid('VOLUME specified can not be an empty string');
    }
    return {
      config: { volumes: [...new Set([...config.volumes, ...paths])] },
      history: `[${paths.join(' ')}]`,
    };
  },
  WORKDIR: ({ rest }, { config }, expand) => {
    const path = expand(rest);
    const workingDir = path.startsWith('/') ? path : posix.resolve('/', config.workingDir, path);
    return { config: { workingDir }, history: workingDir };
  },
};

/** Applies an instruction other than FROM, ARG, RUN, COPY and ADD. @throws SwarmError `invalid_argument` */
export function applyToConfig(
  state: ConfigState,
  instruction: Instruction,
  budget: PlanBudget,
): { readonly state: ConfigState; readonly createdBy: string | undefined } {
  const { keyword, escape } = instruction;
  const change = HANDLERS[keyword]?.(
    instruction,
    state,
    (word) => expandWord(word, state.variables, escape, budget),
    budget,
  );
  if (change === undefined) {
    throw invalid(`${keyword} is not allowed here`);
  }
  budget.steps.spend(change.variables === undefined ? 0 : state.variables.size);
  budget.text.spend(change.history?.length ?? 0);
  return {
    state: {
      config: { ...state.config, ...change.config },
      variables:
        change.variables === undefined ? state.variables : new Map([...state.variables, ...change.variables]),
      hasOwnCmd: state.hasOwnCmd || keyword === 'CMD',
    },
    createdBy: change.history === undefined ? undefined : `${keyword} ${change.history}`,
  };
}

/** The arguments of the exec form, or the image's shell followed by the text of the shell form. */
export function commandLine(
  { args, isExecForm }: Pick<Instruction, 'args' | 'isExecForm'>,
  { shell }: ImageConfig,
): readonly string[] {
  return isExecForm ? args : [...(shell.length > 0 ? shell : ['/bin/sh', '-c']), ...args];
}

export function variablesOf(env: readonly string[]): Variables {
  return new Map(env.map(splitAssignment).map(([name, value = '']) => [name, value]));
}

export function formatPairs(pairs: Iterable<Pair>): string[] {
  return [...pairs].map(([name, value]) => `${name}=${value}`);
}

function expandPairs(args: readonly string[], expand: Expand): readonly Pair[] {
  return args.map(splitAssignment).map(([name, value = '']) => [expand(name), expand(value)]);
}

/** `80`, `53/udp` or `8000-8010`. A host address and port in front have no effect, as in Docker. */
function parsePorts(text: string): readonly string[] {
  const [range = '', written = ''] = text.slice(text.lastIndexOf(':') + 1).split('/');
  const [, first, last = first] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(range) ?? [];
  const count = Number(last) - Number(first) + 1;
  if (!(count > 0) || Number(last) > 65_535) {
    throw invalid(`invalid containerPort: ${range}`);
  }
  const protocol = written.toLowerCase() || 'tcp';
  if (!['tcp', 'udp', 'sctp'].includes(protocol)) {
    throw invalid(`invalid proto: ${protocol}`);
  }
  return Array.from({ length: count }, (_, offset) => `${Number(first) + offset}/${protocol}`);
}

// Image scanners parse the history of an image, so values are formatted as Go's `%q` formats them in Docker.

function quotedList(words: readonly string[]): string {
  return `[${words.map((word) => JSON.stringify(word)).join(' ')}]`;
}

function formatHealthcheck(check: ImageHealthcheckConfig): string {
  const times = [check.intervalMs, check.timeoutMs, check.startPeriodMs, check.startIntervalMs];
  const durations = times.map((ms) => `"${goDuration(ms)}"`).join(' ');
  return `&{${quotedList(check.test)} ${durations} '${goRune(check.retries)}'}`;
}

function goDuration(ms: number): string {
  if (ms > 0 && ms < 1000) {
    return `${ms}ms`;
  }
  const minutes = Math.floor(ms / 60_000);
  const hours = minutes >= 60 ? `${Math.floor(minutes / 60)}h` : '';
  return `${hours}${minutes > 0 ? `${minutes % 60}m` : ''}${(ms % 60_000) / 1000}s`;
}

function goRune(code: number): string {
  return code >= 32
    ? String.fromCharCode(code).toWellFormed()
    : `\\${'abtnvfr'[code - 7] ?? `x${code.toString(16).padStart(2, '0')}`}`;
}
